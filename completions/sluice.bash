# Completions of sluice for bash. Written by "sluice completions bash".

# Reads the line up to the cursor as bash does, but runs nothing and ignores COMP_WORDBREAKS. Sets typed to the words
# without their quotes, open to the quote that is not closed, and kept to the part of the last word that readline keeps.
__sluice_read() {
  local line=${COMP_LINE:-${COMP_WORDS[*]}} i n=0 c before
  line=${line:0:${COMP_POINT:-${#line}}}
  typed=() open= kept=
  for ((i = 0; i < ${#line}; i++)); do
    c=${line:i:1}
    if [[ $c == "$open" ]]; then
      open= kept=$before
    elif [[ $c == "\\" && $open != "'" ]]; then
      ((i++))
      c=${line:i:1}
      if [[ -n $open && $c != [\$\`\"\\] ]]; then c="\\$c"; fi
      typed[n]+=$c
    elif [[ -n $open ]]; then
      typed[n]+=$c
    elif [[ $c == [\"\'] ]]; then
      typed[n]+=
      open=$c before=$kept kept=${typed[n]}
    elif [[ $c == [[:space:]] ]]; then
      if [[ -n ${typed[n]+set} ]]; then ((n++)); fi
      kept=
    else
      typed[n]+=$c
      # Readline takes an "@" for the beginning of a word.
      if [[ $COMP_WORDBREAKS == *"$c"* ]]; then kept=${typed[n]%@}; fi
    fi
  done
  typed[n]+=
}

__sluice_topic_configs() { words="cleanup.policy compression.gzip.level compression.lz4.level compression.type compression.zstd.level delete.retention.ms errors.deadletterqueue.group.enable file.delete.delay.ms deletion.protection flush.before.ack flush.messages flush.ms follower.replication.throttled.replicas index.interval.bytes internal.segment.bytes key.partitioner leader.replication.throttled.replicas local.retention.bytes local.retention.ms max.compaction.lag.ms max.decompressed.message.bytes max.message.bytes message.timestamp.after.max.ms message.timestamp.before.max.ms message.timestamp.type min.cleanable.dirty.ratio min.compaction.lag.ms min.insync.replicas preallocate remote.copy.lag.bytes remote.copy.lag.ms remote.log.copy.disable remote.log.delete.on.disable remote.storage.enable restore.running restore.time.ms retention.bytes max.decompressed.batch.bytes retention.disk.percent retention.ms segment.bytes segment.index.bytes segment.jitter.ms segment.ms unclean.leader.election.enable confluent.key.schema.validation confluent.key.subject.name.strategy confluent.value.schema.validation confluent.value.subject.name.strategy redpanda.key.schema.id.validation redpanda.key.subject.name.strategy redpanda.value.schema.id.validation redpanda.value.subject.name.strategy schema.data.validation"; }
__sluice_broker_configs() { words="http.listen cluster.join cluster.id controller.listen rebalance.mode rebalance.delay.ms backup.last.time.ms backup.due.time.ms delete.topic.keep.ms rebalance.replace.after.ms rebalance.max.concurrent.moves rebalance.throttle.bytes.per.second controller.seat.timeout.ms log.dir.slow.ms log.write.back.enable log.scrub.interval.ms log.cleaner.replica.wait.ms leader.rebalance.delay.ms gossip.enable broker.cores ephemeral test.controls.enable logging.level logging.format log.reserved.disk.bytes queued.max.response.bytes log.close.timeout.ms log.max.decompressed.batch.bytes log.flush.before.ack log.retention.disk.percent mirror.credential.sources mirror.sync.interval.ms topic.policy.PREFIX stream.deploy.enable stream.deploy.environment stream.deploy.max.memory.bytes stream.deploy.max.busy.ms http.allow.remote http.tls http.allowed.hosts http.allowed.origins http.login http.open http.max.body.bytes http.max.header.bytes http.max.requests http.max.queued.bytes metrics.max.partitions metrics.max.client.series metrics.max.group.partitions metrics.max.users schema.registry.listeners schema.registry.compatibility.level schema.providers.avro.validate.defaults schema.registry.max.bytes schema.job.max.ms schema.job.max.memory.bytes schema.registry.topic.replication.factor node.id broker.id broker.rack process.roles auto.create.topics.enable delete.topic.enable num.partitions default.replication.factor default.replication.automatic min.insync.replicas fetch.max.bytes max.incremental.fetch.session.cache.slots fetch.purgatory.purge.interval.requests producer.purgatory.purge.interval.requests delete.records.purgatory.purge.interval.requests share.fetch.purgatory.purge.interval.requests producer.id.expiration.ms producer.id.expiration.check.interval.ms create.topic.policy.class.name alter.config.policy.class.name config.providers listeners advertised.listeners listener.security.protocol.map inter.broker.listener.name early.start.listeners security.inter.broker.protocol socket.request.max.bytes socket.listen.backlog.size socket.receive.buffer.bytes socket.send.buffer.bytes socket.connection.setup.timeout.ms socket.connection.setup.timeout.max.ms max.connections max.connections.per.ip max.connections.per.ip.overrides max.connection.creation.rate connections.max.idle.ms connection.failed.authentication.delay.ms queued.max.requests queued.max.request.bytes num.network.threads num.io.threads background.threads request.timeout.ms max.request.partition.size.limit unstable.api.versions.enable unstable.feature.versions.enable server.max.startup.time.ms log.dir log.dirs log.dir.failure.timeout.ms cordoned.log.dirs log.segment.bytes log.segment.delete.delay.ms log.roll.hours log.roll.ms log.roll.jitter.hours log.roll.jitter.ms log.retention.hours log.retention.minutes log.retention.ms log.retention.bytes log.retention.check.interval.ms log.cleanup.policy log.cleaner.enable log.cleaner.threads log.cleaner.backoff.ms log.cleaner.dedupe.buffer.size log.cleaner.io.buffer.size log.cleaner.io.buffer.load.factor log.cleaner.io.max.bytes.per.second log.cleaner.delete.retention.ms log.cleaner.min.cleanable.ratio log.cleaner.min.compaction.lag.ms log.cleaner.max.compaction.lag.ms log.flush.interval.messages log.flush.interval.ms log.flush.scheduler.interval.ms log.flush.offset.checkpoint.interval.ms log.flush.start.offset.checkpoint.interval.ms log.index.interval.bytes log.index.size.max.bytes log.initial.task.delay.ms log.local.retention.bytes log.local.retention.ms log.message.timestamp.type log.message.timestamp.before.max.ms log.message.timestamp.after.max.ms log.preallocate max.decompressed.message.bytes message.max.bytes compression.type compression.gzip.level compression.lz4.level compression.zstd.level num.recovery.threads.per.data.dir num.replica.alter.log.dirs.threads group.coordinator.threads group.coordinator.background.threads group.coordinator.append.linger.ms group.coordinator.cached.buffer.max.bytes group.coordinator.rebalance.protocols group.initial.rebalance.delay.ms group.min.session.timeout.ms group.max.session.timeout.ms group.max.size group.consumer.assignor.offload.enable group.consumer.assignors group.consumer.assignment.interval.ms group.consumer.min.assignment.interval.ms group.consumer.max.assignment.interval.ms group.consumer.heartbeat.interval.ms group.consumer.min.heartbeat.interval.ms group.consumer.max.heartbeat.interval.ms group.consumer.session.timeout.ms group.consumer.min.session.timeout.ms group.consumer.max.session.timeout.ms group.consumer.max.size group.consumer.migration.policy group.consumer.regex.refresh.interval.ms offset.metadata.max.bytes offsets.commit.timeout.ms offsets.load.buffer.size offsets.retention.check.interval.ms offsets.retention.minutes offsets.topic.compression.codec offsets.topic.num.partitions offsets.topic.replication.factor offsets.topic.segment.bytes num.replica.fetchers replica.fetch.backoff.ms replica.fetch.max.bytes replica.fetch.min.bytes replica.fetch.response.max.bytes replica.fetch.wait.max.ms replica.forwarding.enable replica.high.watermark.checkpoint.interval.ms replica.lag.time.max.ms replica.selector.class replica.socket.receive.buffer.bytes replica.socket.timeout.ms auto.leader.rebalance.enable leader.imbalance.check.interval.seconds unclean.leader.election.enable unclean.leader.election.interval.ms controlled.shutdown.enable broker.heartbeat.interval.ms broker.session.timeout.ms initial.broker.registration.timeout.ms controller.socket.timeout.ms follower.fetch.last.tiered.offset.enable controller.listener.names controller.quorum.voters controller.quorum.bootstrap.servers controller.quorum.auto.join.enable controller.quorum.election.timeout.ms controller.quorum.election.backoff.max.ms controller.quorum.fetch.timeout.ms controller.quorum.request.timeout.ms controller.quorum.retry.backoff.ms controller.quorum.append.linger.ms controller.quorum.fetch.max.bytes controller.quorum.fetch.snapshot.max.bytes controller.performance.sample.period.ms controller.performance.always.log.threshold.ms metadata.log.dir metadata.log.segment.bytes metadata.log.segment.ms metadata.log.max.record.bytes.between.snapshots metadata.log.max.snapshot.interval.ms metadata.max.idle.interval.ms metadata.max.retention.bytes metadata.max.retention.ms internal.metadata.log.segment.bytes internal.metadata.max.batch.size.in.bytes internal.metadata.delete.delay.millis transaction.max.timeout.ms transactional.id.expiration.ms transaction.abort.timed.out.transaction.cleanup.interval.ms transaction.remove.expired.transaction.cleanup.interval.ms transaction.partition.verification.enable transaction.two.phase.commit.enable transaction.state.log.load.buffer.size transaction.state.log.min.isr transaction.state.log.num.partitions transaction.state.log.replication.factor transaction.state.log.segment.bytes add.partitions.to.txn.retry.backoff.ms add.partitions.to.txn.retry.backoff.max.ms quota.window.num quota.window.size.seconds controller.quota.window.num controller.quota.window.size.seconds replication.quota.window.num replication.quota.window.size.seconds alter.log.dirs.replication.quota.window.num alter.log.dirs.replication.quota.window.size.seconds client.quota.callback.class metric.reporters kafka.metrics.reporters kafka.metrics.polling.interval.secs metrics.num.samples metrics.sample.window.ms metrics.recording.level telemetry.max.bytes leader.replication.throttled.rate replication.throttle.restore follower.replication.throttled.rate replica.alter.log.dirs.io.max.bytes.per.second security.ignored.inputs authorizer.class.name super.users allow.everyone.if.no.acl.found principal.builder.class security.providers connections.max.reauth.ms delegation.token.secret.key delegation.token.expiry.check.interval.ms delegation.token.expiry.time.ms delegation.token.max.lifetime.ms ssl.allow.dn.changes ssl.allow.san.changes ssl.cipher.suites ssl.client.auth ssl.enabled.protocols ssl.endpoint.identification.algorithm ssl.engine.factory.class ssl.key.password ssl.keymanager.algorithm ssl.keystore.certificate.chain ssl.keystore.key ssl.keystore.location ssl.keystore.password ssl.keystore.type ssl.principal.mapping.rules ssl.protocol ssl.provider ssl.secure.random.implementation ssl.trustmanager.algorithm ssl.truststore.certificates ssl.truststore.location ssl.truststore.password ssl.truststore.type cluster.first.users cluster.first.users.file sasl.client.callback.handler.class sasl.enabled.mechanisms sasl.jaas.config sasl.kerberos.kinit.cmd sasl.kerberos.min.time.before.relogin sasl.kerberos.principal.to.local.rules sasl.kerberos.service.name sasl.kerberos.ticket.renew.jitter sasl.kerberos.ticket.renew.window.factor sasl.login.callback.handler.class sasl.login.class sasl.login.connect.timeout.ms sasl.login.read.timeout.ms sasl.login.refresh.buffer.seconds sasl.login.refresh.min.period.seconds sasl.login.refresh.window.factor sasl.login.refresh.window.jitter sasl.login.retry.backoff.max.ms sasl.login.retry.backoff.ms sasl.mechanism.controller.protocol sasl.mechanism.inter.broker.protocol sasl.oauthbearer.assertion.algorithm sasl.oauthbearer.assertion.claim.aud sasl.oauthbearer.assertion.claim.exp.seconds sasl.oauthbearer.assertion.claim.iss sasl.oauthbearer.assertion.claim.jti.include sasl.oauthbearer.assertion.claim.nbf.seconds sasl.oauthbearer.assertion.claim.sub sasl.oauthbearer.assertion.file sasl.oauthbearer.assertion.private.key.file sasl.oauthbearer.assertion.private.key.passphrase sasl.oauthbearer.assertion.template.file sasl.oauthbearer.client.credentials.client.id sasl.oauthbearer.client.credentials.client.secret sasl.oauthbearer.clock.skew.seconds sasl.oauthbearer.allow.unverified.audience sasl.oauthbearer.allow.unverified.issuer sasl.oauthbearer.expected.audience sasl.oauthbearer.expected.issuer sasl.oauthbearer.jwks.endpoint.refresh.ms sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms sasl.oauthbearer.jwks.endpoint.retry.backoff.ms sasl.oauthbearer.jwks.endpoint.url sasl.oauthbearer.jwt.retriever.class sasl.oauthbearer.jwt.validator.class sasl.oauthbearer.scope sasl.oauthbearer.scope.claim.name sasl.oauthbearer.sub.claim.name sasl.oauthbearer.token.endpoint.url sasl.server.callback.handler.class sasl.server.max.receive.size group.streams.acceptable.recovery.lag group.streams.assignor.offload.enable group.streams.assignors group.streams.max.warmup.replicas group.streams.min.task.offset.interval.ms group.streams.num.warmup.replicas group.streams.rack.aware.assignment.tags group.streams.task.offset.interval.ms group.streams.topology.description.plugin.class group.streams.assignment.interval.ms group.streams.min.assignment.interval.ms group.streams.max.assignment.interval.ms group.streams.heartbeat.interval.ms group.streams.min.heartbeat.interval.ms group.streams.max.heartbeat.interval.ms group.streams.session.timeout.ms group.streams.min.session.timeout.ms group.streams.max.session.timeout.ms group.streams.initial.rebalance.delay.ms group.streams.max.size group.streams.num.standby.replicas group.streams.max.standby.replicas errors.deadletterqueue.auto.create.topics.enable errors.deadletterqueue.topic.name.prefix group.share.assignor.offload.enable group.share.dlq.manager.class.name group.share.assignors group.share.assignment.interval.ms group.share.min.assignment.interval.ms group.share.max.assignment.interval.ms group.share.delivery.count.limit group.share.min.delivery.count.limit group.share.max.delivery.count.limit group.share.heartbeat.interval.ms group.share.min.heartbeat.interval.ms group.share.max.heartbeat.interval.ms group.share.session.timeout.ms group.share.min.session.timeout.ms group.share.max.session.timeout.ms group.share.initialize.retry.interval.ms group.share.max.size group.share.max.share.sessions group.share.partition.max.record.locks group.share.min.partition.max.record.locks group.share.max.partition.max.record.locks group.share.persister.class.name group.share.record.lock.duration.ms group.share.min.record.lock.duration.ms group.share.max.record.lock.duration.ms share.coordinator.append.linger.ms share.coordinator.cached.buffer.max.bytes share.coordinator.cold.partition.snapshot.interval.ms share.coordinator.load.buffer.size share.coordinator.snapshot.update.records.per.snapshot share.coordinator.state.topic.compression.codec share.coordinator.state.topic.min.isr share.coordinator.state.topic.num.partitions share.coordinator.state.topic.prune.interval.ms share.coordinator.state.topic.replication.factor share.coordinator.state.topic.segment.bytes share.coordinator.threads share.coordinator.write.timeout.ms remote.storage.url remote.storage.endpoint remote.storage.region remote.storage.ca.file remote.storage.path.style remote.storage.access.key.id remote.storage.secret.access.key remote.storage.session.token remote.storage.credentials.file remote.storage.config.file remote.storage.profile remote.storage.role.arn remote.storage.role.session.name remote.storage.web.identity.token.file remote.storage.sts.endpoint remote.storage.container.credentials.url remote.storage.container.token.file remote.storage.container.token remote.storage.instance.metadata.endpoint remote.storage.read.only remote.storage.backup.interval.ms remote.storage.takeover.hold.ms remote.storage.cache.size.bytes rsm.config.chunk.size rsm.config.compression.enabled rsm.config.compression.heuristic.enabled rsm.config.encryption.enabled rsm.config.encryption.key.pair.id rsm.config.encryption.key.pairs rsm.config.encryption.key.pairs.ID.public.key.file rsm.config.encryption.key.pairs.ID.private.key.file log.remote.copy.lag.bytes log.remote.copy.lag.ms remote.fetch.max.wait.ms remote.list.offsets.request.timeout.ms remote.log.index.file.cache.total.size.bytes remote.log.index.file.cache.ttl.ms remote.log.manager.copier.thread.pool.size remote.log.manager.copy.max.bytes.per.second remote.log.manager.copy.quota.window.num remote.log.manager.copy.quota.window.size.seconds remote.log.manager.expiration.thread.pool.size remote.log.manager.fetch.max.bytes.per.second remote.log.manager.fetch.quota.window.num remote.log.manager.fetch.quota.window.size.seconds remote.log.manager.follower.thread.pool.size remote.log.manager.task.interval.ms remote.log.manager.task.retry.backoff.ms remote.log.manager.task.retry.backoff.max.ms remote.log.manager.task.retry.jitter remote.log.manager.thread.pool.size remote.log.metadata.custom.metadata.max.bytes remote.log.metadata.manager.class.name remote.log.metadata.manager.class.path remote.log.metadata.manager.impl.prefix remote.log.metadata.manager.listener.name remote.log.reader.max.pending.tasks remote.log.reader.threads remote.log.storage.manager.class.name remote.log.storage.manager.class.path remote.log.storage.manager.impl.prefix remote.log.storage.system.enable"; }
__sluice_client_configs() { words="basic.auth.credentials.source basic.auth.user.info bootstrap.servers client.rack schema.registry.url security.ignored.inputs security.protocol sasl.jaas.config sasl.mechanism sasl.oauthbearer.client.credentials.client.id sasl.oauthbearer.client.credentials.client.secret sasl.oauthbearer.header.urlencode sasl.oauthbearer.scope sasl.oauthbearer.token.command sasl.oauthbearer.token.endpoint.url sasl.password.command ssl.cipher.suites ssl.enabled.protocols ssl.endpoint.identification.algorithm ssl.key.password ssl.keystore.certificate.chain ssl.keystore.key ssl.keystore.location ssl.keystore.password ssl.keystore.type ssl.protocol ssl.truststore.certificates ssl.truststore.location ssl.truststore.password ssl.truststore.type"; }
__sluice_stream_configs() { words="basic.auth.credentials.source basic.auth.user.info bootstrap.servers client.rack schema.registry.url security.ignored.inputs security.protocol sasl.jaas.config sasl.mechanism sasl.oauthbearer.client.credentials.client.id sasl.oauthbearer.client.credentials.client.secret sasl.oauthbearer.header.urlencode sasl.oauthbearer.scope sasl.oauthbearer.token.command sasl.oauthbearer.token.endpoint.url sasl.password.command ssl.cipher.suites ssl.enabled.protocols ssl.endpoint.identification.algorithm ssl.key.password ssl.keystore.certificate.chain ssl.keystore.key ssl.keystore.location ssl.keystore.password ssl.keystore.type ssl.protocol ssl.truststore.certificates ssl.truststore.location ssl.truststore.password ssl.truststore.type application.id auto.offset.reset batch.size buffer.memory client.id commit.interval.ms compression.type delivery.timeout.ms errors.dead.letter.queue.topic.name fetch.max.bytes fetch.max.wait.ms heartbeat.interval.ms key.partitioner linger.ms max.partition.fetch.bytes max.poll.interval.ms max.request.size metadata.max.age.ms num.standby.replicas processing.guarantee repartition.sort.max.bytes request.timeout.ms retry.backoff.ms session.timeout.ms state.cleanup.delay.ms state.dir statestore.cache.max.bytes transaction.timeout.ms"; }
__sluice_resource_configs() { words="cleanup.policy compression.gzip.level compression.lz4.level compression.type compression.zstd.level delete.retention.ms errors.deadletterqueue.group.enable file.delete.delay.ms deletion.protection flush.before.ack flush.messages flush.ms follower.replication.throttled.replicas index.interval.bytes internal.segment.bytes key.partitioner leader.replication.throttled.replicas local.retention.bytes local.retention.ms max.compaction.lag.ms max.decompressed.message.bytes max.message.bytes message.timestamp.after.max.ms message.timestamp.before.max.ms message.timestamp.type min.cleanable.dirty.ratio min.compaction.lag.ms min.insync.replicas preallocate remote.copy.lag.bytes remote.copy.lag.ms remote.log.copy.disable remote.log.delete.on.disable remote.storage.enable restore.running restore.time.ms retention.bytes max.decompressed.batch.bytes retention.disk.percent retention.ms segment.bytes segment.index.bytes segment.jitter.ms segment.ms unclean.leader.election.enable confluent.key.schema.validation confluent.key.subject.name.strategy confluent.value.schema.validation confluent.value.subject.name.strategy redpanda.key.schema.id.validation redpanda.key.subject.name.strategy redpanda.value.schema.id.validation redpanda.value.subject.name.strategy schema.data.validation consumer.assignment.interval.ms consumer.assignor.offload.enable consumer.heartbeat.interval.ms consumer.session.timeout.ms errors.deadletterqueue.copy.record.enable errors.deadletterqueue.topic.name errors.deadletterqueue.whole.record.enable share.assignment.interval.ms share.assignor.offload.enable share.auto.offset.reset share.delayed.delivery.enable share.delivery.attempts share.delivery.count.limit share.heartbeat.interval.ms share.isolation.level share.key.order.enable share.partition.max.record.locks share.record.lock.duration.ms share.renew.acknowledge.enable share.retry.backoff.max.ms share.retry.backoff.ms share.session.timeout.ms streams.acceptable.recovery.lag streams.assignment.interval.ms streams.assignor.name streams.assignor.offload.enable streams.heartbeat.interval.ms streams.initial.rebalance.delay.ms streams.num.standby.replicas streams.num.warmup.replicas streams.rack.aware.assignment.tags streams.session.timeout.ms streams.task.offset.interval.ms http.listen cluster.join cluster.id controller.listen rebalance.mode rebalance.delay.ms backup.last.time.ms backup.due.time.ms delete.topic.keep.ms rebalance.replace.after.ms rebalance.max.concurrent.moves rebalance.throttle.bytes.per.second controller.seat.timeout.ms log.dir.slow.ms log.write.back.enable log.scrub.interval.ms log.cleaner.replica.wait.ms leader.rebalance.delay.ms gossip.enable broker.cores ephemeral test.controls.enable logging.level logging.format log.reserved.disk.bytes queued.max.response.bytes log.close.timeout.ms log.max.decompressed.batch.bytes log.flush.before.ack log.retention.disk.percent mirror.credential.sources mirror.sync.interval.ms topic.policy.PREFIX stream.deploy.enable stream.deploy.environment stream.deploy.max.memory.bytes stream.deploy.max.busy.ms http.allow.remote http.tls http.allowed.hosts http.allowed.origins http.login http.open http.max.body.bytes http.max.header.bytes http.max.requests http.max.queued.bytes metrics.max.partitions metrics.max.client.series metrics.max.group.partitions metrics.max.users schema.registry.listeners schema.registry.compatibility.level schema.providers.avro.validate.defaults schema.registry.max.bytes schema.job.max.ms schema.job.max.memory.bytes schema.registry.topic.replication.factor node.id broker.id broker.rack process.roles auto.create.topics.enable delete.topic.enable num.partitions default.replication.factor default.replication.automatic fetch.max.bytes max.incremental.fetch.session.cache.slots fetch.purgatory.purge.interval.requests producer.purgatory.purge.interval.requests delete.records.purgatory.purge.interval.requests share.fetch.purgatory.purge.interval.requests producer.id.expiration.ms producer.id.expiration.check.interval.ms create.topic.policy.class.name alter.config.policy.class.name config.providers listeners advertised.listeners listener.security.protocol.map inter.broker.listener.name early.start.listeners security.inter.broker.protocol socket.request.max.bytes socket.listen.backlog.size socket.receive.buffer.bytes socket.send.buffer.bytes socket.connection.setup.timeout.ms socket.connection.setup.timeout.max.ms max.connections max.connections.per.ip max.connections.per.ip.overrides max.connection.creation.rate connections.max.idle.ms connection.failed.authentication.delay.ms queued.max.requests queued.max.request.bytes num.network.threads num.io.threads background.threads request.timeout.ms max.request.partition.size.limit unstable.api.versions.enable unstable.feature.versions.enable server.max.startup.time.ms log.dir log.dirs log.dir.failure.timeout.ms cordoned.log.dirs log.segment.bytes log.segment.delete.delay.ms log.roll.hours log.roll.ms log.roll.jitter.hours log.roll.jitter.ms log.retention.hours log.retention.minutes log.retention.ms log.retention.bytes log.retention.check.interval.ms log.cleanup.policy log.cleaner.enable log.cleaner.threads log.cleaner.backoff.ms log.cleaner.dedupe.buffer.size log.cleaner.io.buffer.size log.cleaner.io.buffer.load.factor log.cleaner.io.max.bytes.per.second log.cleaner.delete.retention.ms log.cleaner.min.cleanable.ratio log.cleaner.min.compaction.lag.ms log.cleaner.max.compaction.lag.ms log.flush.interval.messages log.flush.interval.ms log.flush.scheduler.interval.ms log.flush.offset.checkpoint.interval.ms log.flush.start.offset.checkpoint.interval.ms log.index.interval.bytes log.index.size.max.bytes log.initial.task.delay.ms log.local.retention.bytes log.local.retention.ms log.message.timestamp.type log.message.timestamp.before.max.ms log.message.timestamp.after.max.ms log.preallocate message.max.bytes num.recovery.threads.per.data.dir num.replica.alter.log.dirs.threads group.coordinator.threads group.coordinator.background.threads group.coordinator.append.linger.ms group.coordinator.cached.buffer.max.bytes group.coordinator.rebalance.protocols group.initial.rebalance.delay.ms group.min.session.timeout.ms group.max.session.timeout.ms group.max.size group.consumer.assignor.offload.enable group.consumer.assignors group.consumer.assignment.interval.ms group.consumer.min.assignment.interval.ms group.consumer.max.assignment.interval.ms group.consumer.heartbeat.interval.ms group.consumer.min.heartbeat.interval.ms group.consumer.max.heartbeat.interval.ms group.consumer.session.timeout.ms group.consumer.min.session.timeout.ms group.consumer.max.session.timeout.ms group.consumer.max.size group.consumer.migration.policy group.consumer.regex.refresh.interval.ms offset.metadata.max.bytes offsets.commit.timeout.ms offsets.load.buffer.size offsets.retention.check.interval.ms offsets.retention.minutes offsets.topic.compression.codec offsets.topic.num.partitions offsets.topic.replication.factor offsets.topic.segment.bytes num.replica.fetchers replica.fetch.backoff.ms replica.fetch.max.bytes replica.fetch.min.bytes replica.fetch.response.max.bytes replica.fetch.wait.max.ms replica.forwarding.enable replica.high.watermark.checkpoint.interval.ms replica.lag.time.max.ms replica.selector.class replica.socket.receive.buffer.bytes replica.socket.timeout.ms auto.leader.rebalance.enable leader.imbalance.check.interval.seconds unclean.leader.election.interval.ms controlled.shutdown.enable broker.heartbeat.interval.ms broker.session.timeout.ms initial.broker.registration.timeout.ms controller.socket.timeout.ms follower.fetch.last.tiered.offset.enable controller.listener.names controller.quorum.voters controller.quorum.bootstrap.servers controller.quorum.auto.join.enable controller.quorum.election.timeout.ms controller.quorum.election.backoff.max.ms controller.quorum.fetch.timeout.ms controller.quorum.request.timeout.ms controller.quorum.retry.backoff.ms controller.quorum.append.linger.ms controller.quorum.fetch.max.bytes controller.quorum.fetch.snapshot.max.bytes controller.performance.sample.period.ms controller.performance.always.log.threshold.ms metadata.log.dir metadata.log.segment.bytes metadata.log.segment.ms metadata.log.max.record.bytes.between.snapshots metadata.log.max.snapshot.interval.ms metadata.max.idle.interval.ms metadata.max.retention.bytes metadata.max.retention.ms internal.metadata.log.segment.bytes internal.metadata.max.batch.size.in.bytes internal.metadata.delete.delay.millis transaction.max.timeout.ms transactional.id.expiration.ms transaction.abort.timed.out.transaction.cleanup.interval.ms transaction.remove.expired.transaction.cleanup.interval.ms transaction.partition.verification.enable transaction.two.phase.commit.enable transaction.state.log.load.buffer.size transaction.state.log.min.isr transaction.state.log.num.partitions transaction.state.log.replication.factor transaction.state.log.segment.bytes add.partitions.to.txn.retry.backoff.ms add.partitions.to.txn.retry.backoff.max.ms quota.window.num quota.window.size.seconds controller.quota.window.num controller.quota.window.size.seconds replication.quota.window.num replication.quota.window.size.seconds alter.log.dirs.replication.quota.window.num alter.log.dirs.replication.quota.window.size.seconds client.quota.callback.class metric.reporters kafka.metrics.reporters kafka.metrics.polling.interval.secs metrics.num.samples metrics.sample.window.ms metrics.recording.level telemetry.max.bytes leader.replication.throttled.rate replication.throttle.restore follower.replication.throttled.rate replica.alter.log.dirs.io.max.bytes.per.second security.ignored.inputs authorizer.class.name super.users allow.everyone.if.no.acl.found principal.builder.class security.providers connections.max.reauth.ms delegation.token.secret.key delegation.token.expiry.check.interval.ms delegation.token.expiry.time.ms delegation.token.max.lifetime.ms ssl.allow.dn.changes ssl.allow.san.changes ssl.cipher.suites ssl.client.auth ssl.enabled.protocols ssl.endpoint.identification.algorithm ssl.engine.factory.class ssl.key.password ssl.keymanager.algorithm ssl.keystore.certificate.chain ssl.keystore.key ssl.keystore.location ssl.keystore.password ssl.keystore.type ssl.principal.mapping.rules ssl.protocol ssl.provider ssl.secure.random.implementation ssl.trustmanager.algorithm ssl.truststore.certificates ssl.truststore.location ssl.truststore.password ssl.truststore.type cluster.first.users cluster.first.users.file sasl.client.callback.handler.class sasl.enabled.mechanisms sasl.jaas.config sasl.kerberos.kinit.cmd sasl.kerberos.min.time.before.relogin sasl.kerberos.principal.to.local.rules sasl.kerberos.service.name sasl.kerberos.ticket.renew.jitter sasl.kerberos.ticket.renew.window.factor sasl.login.callback.handler.class sasl.login.class sasl.login.connect.timeout.ms sasl.login.read.timeout.ms sasl.login.refresh.buffer.seconds sasl.login.refresh.min.period.seconds sasl.login.refresh.window.factor sasl.login.refresh.window.jitter sasl.login.retry.backoff.max.ms sasl.login.retry.backoff.ms sasl.mechanism.controller.protocol sasl.mechanism.inter.broker.protocol sasl.oauthbearer.assertion.algorithm sasl.oauthbearer.assertion.claim.aud sasl.oauthbearer.assertion.claim.exp.seconds sasl.oauthbearer.assertion.claim.iss sasl.oauthbearer.assertion.claim.jti.include sasl.oauthbearer.assertion.claim.nbf.seconds sasl.oauthbearer.assertion.claim.sub sasl.oauthbearer.assertion.file sasl.oauthbearer.assertion.private.key.file sasl.oauthbearer.assertion.private.key.passphrase sasl.oauthbearer.assertion.template.file sasl.oauthbearer.client.credentials.client.id sasl.oauthbearer.client.credentials.client.secret sasl.oauthbearer.clock.skew.seconds sasl.oauthbearer.allow.unverified.audience sasl.oauthbearer.allow.unverified.issuer sasl.oauthbearer.expected.audience sasl.oauthbearer.expected.issuer sasl.oauthbearer.jwks.endpoint.refresh.ms sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms sasl.oauthbearer.jwks.endpoint.retry.backoff.ms sasl.oauthbearer.jwks.endpoint.url sasl.oauthbearer.jwt.retriever.class sasl.oauthbearer.jwt.validator.class sasl.oauthbearer.scope sasl.oauthbearer.scope.claim.name sasl.oauthbearer.sub.claim.name sasl.oauthbearer.token.endpoint.url sasl.server.callback.handler.class sasl.server.max.receive.size group.streams.acceptable.recovery.lag group.streams.assignor.offload.enable group.streams.assignors group.streams.max.warmup.replicas group.streams.min.task.offset.interval.ms group.streams.num.warmup.replicas group.streams.rack.aware.assignment.tags group.streams.task.offset.interval.ms group.streams.topology.description.plugin.class group.streams.assignment.interval.ms group.streams.min.assignment.interval.ms group.streams.max.assignment.interval.ms group.streams.heartbeat.interval.ms group.streams.min.heartbeat.interval.ms group.streams.max.heartbeat.interval.ms group.streams.session.timeout.ms group.streams.min.session.timeout.ms group.streams.max.session.timeout.ms group.streams.initial.rebalance.delay.ms group.streams.max.size group.streams.num.standby.replicas group.streams.max.standby.replicas errors.deadletterqueue.auto.create.topics.enable errors.deadletterqueue.topic.name.prefix group.share.assignor.offload.enable group.share.dlq.manager.class.name group.share.assignors group.share.assignment.interval.ms group.share.min.assignment.interval.ms group.share.max.assignment.interval.ms group.share.delivery.count.limit group.share.min.delivery.count.limit group.share.max.delivery.count.limit group.share.heartbeat.interval.ms group.share.min.heartbeat.interval.ms group.share.max.heartbeat.interval.ms group.share.session.timeout.ms group.share.min.session.timeout.ms group.share.max.session.timeout.ms group.share.initialize.retry.interval.ms group.share.max.size group.share.max.share.sessions group.share.partition.max.record.locks group.share.min.partition.max.record.locks group.share.max.partition.max.record.locks group.share.persister.class.name group.share.record.lock.duration.ms group.share.min.record.lock.duration.ms group.share.max.record.lock.duration.ms share.coordinator.append.linger.ms share.coordinator.cached.buffer.max.bytes share.coordinator.cold.partition.snapshot.interval.ms share.coordinator.load.buffer.size share.coordinator.snapshot.update.records.per.snapshot share.coordinator.state.topic.compression.codec share.coordinator.state.topic.min.isr share.coordinator.state.topic.num.partitions share.coordinator.state.topic.prune.interval.ms share.coordinator.state.topic.replication.factor share.coordinator.state.topic.segment.bytes share.coordinator.threads share.coordinator.write.timeout.ms remote.storage.url remote.storage.endpoint remote.storage.region remote.storage.ca.file remote.storage.path.style remote.storage.access.key.id remote.storage.secret.access.key remote.storage.session.token remote.storage.credentials.file remote.storage.config.file remote.storage.profile remote.storage.role.arn remote.storage.role.session.name remote.storage.web.identity.token.file remote.storage.sts.endpoint remote.storage.container.credentials.url remote.storage.container.token.file remote.storage.container.token remote.storage.instance.metadata.endpoint remote.storage.read.only remote.storage.backup.interval.ms remote.storage.takeover.hold.ms remote.storage.cache.size.bytes rsm.config.chunk.size rsm.config.compression.enabled rsm.config.compression.heuristic.enabled rsm.config.encryption.enabled rsm.config.encryption.key.pair.id rsm.config.encryption.key.pairs rsm.config.encryption.key.pairs.ID.public.key.file rsm.config.encryption.key.pairs.ID.private.key.file log.remote.copy.lag.bytes log.remote.copy.lag.ms remote.fetch.max.wait.ms remote.list.offsets.request.timeout.ms remote.log.index.file.cache.total.size.bytes remote.log.index.file.cache.ttl.ms remote.log.manager.copier.thread.pool.size remote.log.manager.copy.max.bytes.per.second remote.log.manager.copy.quota.window.num remote.log.manager.copy.quota.window.size.seconds remote.log.manager.expiration.thread.pool.size remote.log.manager.fetch.max.bytes.per.second remote.log.manager.fetch.quota.window.num remote.log.manager.fetch.quota.window.size.seconds remote.log.manager.follower.thread.pool.size remote.log.manager.task.interval.ms remote.log.manager.task.retry.backoff.ms remote.log.manager.task.retry.backoff.max.ms remote.log.manager.task.retry.jitter remote.log.manager.thread.pool.size remote.log.metadata.custom.metadata.max.bytes remote.log.metadata.manager.class.name remote.log.metadata.manager.class.path remote.log.metadata.manager.impl.prefix remote.log.metadata.manager.listener.name remote.log.reader.max.pending.tasks remote.log.reader.threads remote.log.storage.manager.class.name remote.log.storage.manager.class.path remote.log.storage.manager.impl.prefix remote.log.storage.system.enable"; }

# The names of all topics, groups and the like, one a line.
__sluice_names() {
  # An alias cannot be run here, but an executable that is named by its path can.
  local program=${all[0]}
  if [[ $program != */* ]]; then program=sluice; fi
  if [[ $program == "~/"* ]]; then program=$HOME${program:1}; fi
  if [[ $1 == context ]]; then
    "$program" context list 2>/dev/null | cut -f2
    return
  fi
  local i name value verb=list options=()
  if [[ $1 == mirror ]]; then verb=status; fi
  for ((i = 1; i < ${#all[@]} - 1; i++)); do
    case ${all[i]} in
      --*=*) name=${all[i]%%=*} value=${all[i]#*=} ;;
      -b?*) name=-b value=${all[i]#-b} ;;
      *) name=${all[i]} value=${all[i + 1]} ;;
    esac
    if [[ "$name $value" == "--config "*=* || ($name == --registry && $1 != schema) ]]; then continue; fi
    if [[ $value == "~/"* ]]; then value=$HOME${value:1}; fi
    case $name in
      -b | --bootstrap | --context | --config | --command-config | --set | --ca | --cert | --user | --password-file | --registry) options+=("$name" "$value") ;;
    esac
  done
  "$program" "$1" $verb --timeout 500ms "${options[@]}" </dev/null 2>/dev/null | cut -f1 | uniq
}

# Offers those lines of standard input that begin with what is typed. Names are untrusted, so they are quoted for the shell.
__sluice_offer() {
  local name quoted
  while IFS= read -r name; do
    if [[ -z $name || $name != "$cur"* ]]; then continue; fi
    name=$option$name
    name=${name#"$kept"}
    printf -v quoted %q "$name"
    if [[ -z $open ]]; then
      name=$quoted
    elif [[ $open$name == "'"*"'"* || $open$name == '"'*[\"\$\`\\!]* ]]; then
      # This closes the quote, and opens and closes it again: readline drops one where two meet, and adds none to one.
      name=$open$open$quoted$open$open
    fi
    COMPREPLY+=("$name")
  done
}

# Copies typed to all, and removes the connection options before the command from typed. If the cursor is at the value
# of one, it becomes an option of a command that has them all.
__sluice_skip_leading() {
  all=("${typed[@]}")
  while ((${#typed[@]} > 2)); do
    case ${typed[1]} in
      --*=* | -b?*) typed=(sluice "${typed[@]:2}") ;;
      -b | --bootstrap | --context | --config | --command-config | --set | --ca | --cert | --user | --password-file | --timeout)
        if ((${#typed[@]} > 3)); then typed=(sluice "${typed[@]:3}"); else typed=(sluice topic list "${typed[@]:1}"); fi ;;
      *) break ;;
    esac
  done
}

# Whether the cursor is at the first argument. $1 is its position without options, and the rest are options with values.
__sluice_is_first() {
  local i=$1
  shift
  while ((i < last)) && [[ ${typed[i]} == -* ]]; do
    if [[ " $* " == *" ${typed[i]} "* ]]; then ((i += 2)); else ((i += 1)); fi
  done
  ((i >= last))
}

_sluice() {
  local all typed open kept last cur prev option= words= names=
  COMPREPLY=()
  __sluice_read
  __sluice_skip_leading
  last=$((${#typed[@]} - 1))
  cur=${typed[last]} prev=${typed[last - 1]}
  if [[ $cur == --*=* ]]; then
    prev=${cur%%=*} cur=${cur#*=}
    option=$prev=
  fi
  case $last:${typed[1]} in
    1:*) words="broker controller topic produce consume work group backup mirror schema config apply export user transaction acl quota cluster certificate log stream dashboard bench doctor telemetry context fault demo help completions --help --version -b --bootstrap --context --config --command-config --set --ca --cert --user --password-file --timeout" ;;
    2:topic) words="create list describe producers clone analyze alter delete undelete trim clean accept-loss --help" ;;
    2:group) words="list describe wait reset delete remove-member redrive jobs cancel-job run-job clone export import --help" ;;
    2:backup) words="create list show verify prune restore --help" ;;
    2:mirror) words="create status verify alter pause resume promote delete --help" ;;
    2:schema) words="list show register check compatibility mode delete export import --help" ;;
    2:config) words="list get set --help" ;;
    2:user) words="create list password delete --help" ;;
    2:transaction) words="list describe abort --help" ;;
    2:acl) words="list add remove explain --help" ;;
    2:quota) words="list add remove --help" ;;
    2:cluster) words="status quorum connections reassign disks elect can-stop drain remove format recover handover balance features upgrade reset log-level --help" ;;
    2:log) words="dump verify --help" ;;
    2:stream) words="run test deploy query reset list logs pause resume remove --help" ;;
    2:telemetry) words="subscribe list unsubscribe --help" ;;
    2:context) words="list set use remove --help" ;;
    2:fault) words="add list remove clear --help" ;;
    *) __sluice_words ;;
  esac
  if [[ -n $words ]]; then names=$(printf '%s\n' $words); fi
  __sluice_offer <<<"$names"
}

# Sets words to those of the program, or names to those of a cluster. Where both stay empty, bash completes files.
__sluice_words() {
  case "${typed[1]} ${typed[2]}" in
    "broker "*)
      case $prev in
        --config) : ;;
        --set) __sluice_broker_configs ;;
        --node-id) : ;;
        --listen) : ;;
        --advertise) : ;;
        --tls) : ;;
        --users) : ;;
        --controller-listen) : ;;
        --join) : ;;
        --controllers) : ;;
        --data-dir) compopt +o default -o dirnames 2>/dev/null ;;
        --http) : ;;
        --add-scram) : ;;
        --rack) : ;;
        --log-level) words="trace debug info warning error" ;;
        --log-format) words="text json" ;;
        -o | --output) words="table json" ;;
        --cores) : ;;
        --apply) : ;;
        --mirror) : ;;
        --read-only-from) : ;;
        --roles) : ;;
        *) case $cur in
          -*) words="--config --set --node-id --listen --advertise --tls --users --controller-listen --join --controllers --data-dir --ephemeral --http --add-scram --rack --log-level --log-format --check -o --output --cores --apply --mirror --read-only-from --roles --detach -h --help" ;;
        esac ;;
      esac ;;
    "controller "*)
      case $prev in
        --config) : ;;
        --set) __sluice_broker_configs ;;
        --node-id) : ;;
        --listen) : ;;
        --advertise) : ;;
        --tls) : ;;
        --users) : ;;
        --controller-listen) : ;;
        --join) : ;;
        --controllers) : ;;
        --data-dir) compopt +o default -o dirnames 2>/dev/null ;;
        --http) : ;;
        --add-scram) : ;;
        --rack) : ;;
        --log-level) words="trace debug info warning error" ;;
        --log-format) words="text json" ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--config --set --node-id --listen --advertise --tls --users --controller-listen --join --controllers --data-dir --ephemeral --http --add-scram --rack --log-level --log-format --check -o --output --detach -h --help" ;;
        esac ;;
      esac ;;
    "topic create")
      case $prev in
        -p | --partitions) : ;;
        -r | --replication-factor) : ;;
        -c | --config) __sluice_topic_configs ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="-p --partitions -r --replication-factor -c --config --if-not-exists --validate-only --dry-run --context -b --bootstrap --timeout --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) : ;;
        esac ;;
      esac ;;
    "topic list")
      case $prev in
        --sort) words="name size" ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--internal --deleted --sort --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) names=$(__sluice_names topic) ;;
        esac ;;
      esac ;;
    "topic describe")
      case $prev in
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--all-configs --storage --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) names=$(__sluice_names topic) ;;
        esac ;;
      esac ;;
    "topic producers")
      case $prev in
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) names=$(__sluice_names topic) ;;
        esac ;;
      esac ;;
    "topic clone")
      case $prev in
        --to) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--to --dry-run --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) names=$(__sluice_names topic) ;;
        esac ;;
      esac ;;
    "topic analyze")
      case $prev in
        --last) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--last --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) names=$(__sluice_names topic) ;;
        esac ;;
      esac ;;
    "topic alter")
      case $prev in
        -p | --partitions) : ;;
        -r | --replication-factor) : ;;
        --throttle) : ;;
        -c | --config) __sluice_topic_configs ;;
        -d | --delete-config) __sluice_topic_configs ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="-p --partitions -r --replication-factor --throttle --wait -c --config -d --delete-config --dry-run --force --context -b --bootstrap --timeout --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) names=$(__sluice_names topic) ;;
        esac ;;
      esac ;;
    "topic delete")
      case $prev in
        --id) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--if-exists --purge --id -y --yes --dry-run --force --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) names=$(__sluice_names topic) ;;
        esac ;;
      esac ;;
    "topic undelete")
      case $prev in
        --id) : ;;
        --as) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--id --as --dry-run --force --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) names=$(__sluice_names topic) ;;
        esac ;;
      esac ;;
    "topic trim")
      case $prev in
        --before) words="start end" ;;
        --partition) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--before --partition --dry-run --force --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) names=$(__sluice_names topic) ;;
        esac ;;
      esac ;;
    "topic clean")
      case $prev in
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--dry-run --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) names=$(__sluice_names topic) ;;
        esac ;;
      esac ;;
    "topic accept-loss")
      case $prev in
        --partition) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--partition --dry-run --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) names=$(__sluice_names topic) ;;
        esac ;;
      esac ;;
    "produce "*)
      case $prev in
        -f | --file) : ;;
        -o | --format) words="line json csv" ;;
        -k | --key-separator) : ;;
        --null) : ;;
        -H | --header) : ;;
        --schema) names=$(__sluice_names schema) ;;
        --key-schema) names=$(__sluice_names schema) ;;
        --message) : ;;
        --key-message) : ;;
        --registry) : ;;
        -p | --partition) : ;;
        --partitioner) words="java librdkafka sarama keep" ;;
        --delay) : ;;
        --acks) words="all -1 1 0" ;;
        -z | --compression) words="none gzip snappy lz4 zstd" ;;
        --rate) : ;;
        --value) : ;;
        --key) : ;;
        --key-field) : ;;
        --record-delimiter) : ;;
        --template) : ;;
        -n | --count) : ;;
        --key-column) : ;;
        --json-column) : ;;
        --delimiter) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        *) case $cur in
          -*) words="-f --file -o --format -k --key-separator --null --tombstone -H --header --schema --key-schema --no-register --message --key-message --registry -p --partition --partitioner --delay --acks -z --compression --transaction --rate --value --key --key-field --record-delimiter --whole --template -n --count --key-column --json-column --delimiter --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -h --help" ;;
          *) __sluice_is_first 2 -f --file -o --format -k --key-separator --null -H --header --schema --key-schema --message --key-message --registry -p --partition --partitioner --delay --acks -z --compression --rate --value --key --key-field --record-delimiter --template -n --count --key-column --json-column --delimiter --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert && names=$(__sluice_names topic) ;;
        esac ;;
      esac ;;
    "consume "*)
      case $prev in
        --from) words="start end" ;;
        --until) words="start end" ;;
        -p | --partition) : ;;
        --filter) : ;;
        -n | --count) : ;;
        --idle-timeout) : ;;
        --format) words="json raw" ;;
        -o) words="json raw start end" ;;
        --null) : ;;
        --key-as) : ;;
        --value-as) : ;;
        --message) : ;;
        --key-message) : ;;
        --registry) : ;;
        -g | --group) names=$(__sluice_names group) ;;
        --assignor) words="range roundrobin cooperative-sticky" ;;
        --session-timeout) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        *) case $cur in
          -*) words="--from --until -p --partition --filter -n --count -e --exit --idle-timeout --latest-per-key --committed --uncommitted --format -o --json-values --null --no-decode --key-as --value-as --message --key-message --registry -g --group --no-commit --assignor --session-timeout --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -h --help" ;;
          *) names=$(__sluice_names topic) ;;
        esac ;;
      esac ;;
    "work "*)
      case $prev in
        --post) : ;;
        -g | --group) names=$(__sluice_names group) ;;
        -P | --parallel) : ;;
        --timeout) : ;;
        --rate) : ;;
        --attempts) : ;;
        --backoff) : ;;
        --max-backoff) : ;;
        --reject-code) : ;;
        --postpone) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --connect-timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        *) case $cur in
          -*) words="--post -g --group -P --parallel --timeout --rate --attempts --backoff --max-backoff --reject-code --postpone -e --exit --context -b --bootstrap --connect-timeout --config --command-config --set --ca --user --password-file --cert -h --help" ;;
          *) names=$(__sluice_names topic) ;;
        esac ;;
      esac ;;
    "group list")
      case $prev in
        --state) words="stable empty preparingrebalance completingrebalance dead assigning reconciling" ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--state --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
        esac ;;
      esac ;;
    "group describe")
      case $prev in
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--times --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) names=$(__sluice_names group) ;;
        esac ;;
      esac ;;
    "group wait")
      case $prev in
        --members) : ;;
        --lag) : ;;
        --topic) names=$(__sluice_names topic) ;;
        --timeout) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --connect-timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--members --lag --topic --timeout --context -b --bootstrap --connect-timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) names=$(__sluice_names group) ;;
        esac ;;
      esac ;;
    "group reset")
      case $prev in
        --topic) names=$(__sluice_names topic) ;;
        --to) words="start end" ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--topic --all-topics --to --share --force --dry-run --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) names=$(__sluice_names group) ;;
        esac ;;
      esac ;;
    "group delete")
      case $prev in
        --topic) names=$(__sluice_names topic) ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--if-exists --topic --force --dry-run --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) names=$(__sluice_names group) ;;
        esac ;;
      esac ;;
    "group remove-member")
      case $prev in
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--all --dry-run --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) names=$(__sluice_names group) ;;
        esac ;;
      esac ;;
    "group redrive")
      case $prev in
        --job) : ;;
        --from) : ;;
        --limit) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--job --from --limit --skip-unsendable --dry-run --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) names=$(__sluice_names group) ;;
        esac ;;
      esac ;;
    "group jobs")
      case $prev in
        --state) : ;;
        --limit) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--state --limit --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) names=$(__sluice_names group) ;;
        esac ;;
      esac ;;
    "group cancel-job")
      case $prev in
        --topic) names=$(__sluice_names topic) ;;
        --partition) : ;;
        --offset) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--topic --partition --offset --dry-run --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) names=$(__sluice_names group) ;;
        esac ;;
      esac ;;
    "group run-job")
      case $prev in
        --topic) names=$(__sluice_names topic) ;;
        --partition) : ;;
        --offset) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--topic --partition --offset --dry-run --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) names=$(__sluice_names group) ;;
        esac ;;
      esac ;;
    "group clone")
      case $prev in
        --to) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--to --force --dry-run --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) names=$(__sluice_names group) ;;
        esac ;;
      esac ;;
    "group export")
      case $prev in
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        *) case $cur in
          -*) words="--context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -h --help" ;;
          *) names=$(__sluice_names group) ;;
        esac ;;
      esac ;;
    "group import")
      case $prev in
        -f | --file) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="-f --file --force --dry-run --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
        esac ;;
      esac ;;
    "backup create")
      case $prev in
        --topic) : ;;
        --exclude) : ;;
        --every) : ;;
        --keep) : ;;
        --store-config) : ;;
        --set) __sluice_client_configs ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--topic --exclude --every --keep --store-config --set --context -b --bootstrap --timeout --config --command-config --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) : ;;
        esac ;;
      esac ;;
    "backup list")
      case $prev in
        --store-config) : ;;
        --set) __sluice_broker_configs ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--store-config --set -o --output --heads -h --help" ;;
          *) : ;;
        esac ;;
      esac ;;
    "backup show")
      case $prev in
        --at) : ;;
        --store-config) : ;;
        --set) __sluice_broker_configs ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--at --store-config --set -o --output --heads -h --help" ;;
          *) : ;;
        esac ;;
      esac ;;
    "backup verify")
      case $prev in
        --store-config) : ;;
        --set) __sluice_broker_configs ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--store-config --set -o --output --heads -h --help" ;;
          *) : ;;
        esac ;;
      esac ;;
    "backup prune")
      case $prev in
        --keep) : ;;
        --store-config) : ;;
        --set) __sluice_broker_configs ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--keep --dry-run --store-config --set -o --output --heads -h --help" ;;
          *) : ;;
        esac ;;
      esac ;;
    "backup restore")
      case $prev in
        --data-dir) compopt +o default -o dirnames 2>/dev/null ;;
        --node-id) : ;;
        --topic) names=$(__sluice_names topic) ;;
        --as) : ;;
        --at) : ;;
        --store-config) : ;;
        --set) __sluice_client_configs ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--data-dir --node-id --topic --as --no-groups --dry-run --at --store-config --set --context -b --bootstrap --timeout --config --command-config --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) : ;;
        esac ;;
      esac ;;
    "mirror create")
      case $prev in
        --source) : ;;
        --source-config) : ;;
        --source-set) : ;;
        --source-user) : ;;
        --source-password-file) : ;;
        --source-ca) : ;;
        --source-cert) : ;;
        --source-registry) : ;;
        --topics) : ;;
        --groups) : ;;
        --follow-trims) : ;;
        --rate) : ;;
        --from) words="start end" ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--source --source-config --source-set --source-user --source-password-file --source-ca --source-cert --source-registry --topics --groups --follow-trims --rate --dry-run --from --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) : ;;
        esac ;;
      esac ;;
    "mirror status")
      case $prev in
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) names=$(__sluice_names mirror) ;;
        esac ;;
      esac ;;
    "mirror verify")
      case $prev in
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) names=$(__sluice_names mirror) ;;
        esac ;;
      esac ;;
    "mirror alter")
      case $prev in
        --source) : ;;
        --source-config) : ;;
        --source-set) : ;;
        --source-user) : ;;
        --source-password-file) : ;;
        --source-ca) : ;;
        --source-cert) : ;;
        --source-registry) : ;;
        --topics) : ;;
        --groups) : ;;
        --follow-trims) : ;;
        --rate) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--source --source-config --source-set --source-user --source-password-file --source-ca --source-cert --source-registry --topics --groups --follow-trims --rate --dry-run --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) names=$(__sluice_names mirror) ;;
        esac ;;
      esac ;;
    "mirror pause")
      case $prev in
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--dry-run --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) names=$(__sluice_names mirror) ;;
        esac ;;
      esac ;;
    "mirror resume")
      case $prev in
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--dry-run --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) names=$(__sluice_names mirror) ;;
        esac ;;
      esac ;;
    "mirror promote")
      case $prev in
        --quiet-period) : ;;
        --wait) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="-y --yes --force --quiet-period --wait --dry-run --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) names=$(__sluice_names mirror) ;;
        esac ;;
      esac ;;
    "mirror delete")
      case $prev in
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--force -y --yes --dry-run --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) names=$(__sluice_names mirror) ;;
        esac ;;
      esac ;;
    "schema list")
      case $prev in
        --registry) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--all --registry --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) : ;;
        esac ;;
      esac ;;
    "schema show")
      case $prev in
        --version) : ;;
        --id) : ;;
        --registry) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--version --id --registry --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) names=$(__sluice_names schema) ;;
        esac ;;
      esac ;;
    "schema register")
      case $prev in
        --type) words="AVRO JSON PROTOBUF" ;;
        --reference) : ;;
        --registry) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--type --reference --normalize --dry-run --registry --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) __sluice_is_first 3 --type --reference --registry --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output && names=$(__sluice_names schema) ;;
        esac ;;
      esac ;;
    "schema check")
      case $prev in
        --type) words="AVRO JSON PROTOBUF" ;;
        --reference) : ;;
        --registry) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        *) case $cur in
          -*) words="--type --reference --registry --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -h --help" ;;
          *) __sluice_is_first 3 --type --reference --registry --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert && names=$(__sluice_names schema) ;;
        esac ;;
      esac ;;
    "schema compatibility")
      case $prev in
        --to) words="NONE BACKWARD BACKWARD_TRANSITIVE FORWARD FORWARD_TRANSITIVE FULL FULL_TRANSITIVE" ;;
        --registry) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--to --unset --dry-run --registry --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) names=$(__sluice_names schema) ;;
        esac ;;
      esac ;;
    "schema mode")
      case $prev in
        --to) words="READWRITE READONLY READONLY_OVERRIDE IMPORT FORWARD" ;;
        --registry) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--to --unset --force --dry-run --registry --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) names=$(__sluice_names schema) ;;
        esac ;;
      esac ;;
    "schema delete")
      case $prev in
        --version) : ;;
        --registry) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--version --permanent --dry-run --registry --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) names=$(__sluice_names schema) ;;
        esac ;;
      esac ;;
    "schema export")
      case $prev in
        --registry) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        *) case $cur in
          -*) words="--registry --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -h --help" ;;
          *) : ;;
        esac ;;
      esac ;;
    "schema import")
      case $prev in
        -f | --file) : ;;
        --registry) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="-f --file --dry-run --registry --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
        esac ;;
      esac ;;
    "config list")
      case $prev in
        --topic) names=$(__sluice_names topic) ;;
        --broker) : ;;
        --group) names=$(__sluice_names group) ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--topic --broker --all-brokers --group --all --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
        esac ;;
      esac ;;
    "config get")
      case $prev in
        --topic) names=$(__sluice_names topic) ;;
        --broker) : ;;
        --group) names=$(__sluice_names group) ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        *) case $cur in
          -*) words="--topic --broker --all-brokers --group --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -h --help" ;;
          *) __sluice_resource_configs ;;
        esac ;;
      esac ;;
    "config set")
      case $prev in
        --topic) names=$(__sluice_names topic) ;;
        --broker) : ;;
        --group) names=$(__sluice_names group) ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--topic --broker --all-brokers --group --dry-run --force --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) __sluice_resource_configs ;;
        esac ;;
      esac ;;
    "apply "*)
      case $prev in
        --scope) : ;;
        --registry) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--plan --dry-run --prune --scope -y --yes --force --registry --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) : ;;
        esac ;;
      esac ;;
    "export "*)
      case $prev in
        --only) words="configs topics groups schemas quotas acls users" ;;
        --registry) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        *) case $cur in
          -*) words="--only --registry --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -h --help" ;;
        esac ;;
      esac ;;
    "user create")
      case $prev in
        --new-password-file) : ;;
        --iterations) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--new-password-file --iterations --dry-run --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) : ;;
        esac ;;
      esac ;;
    "user list")
      case $prev in
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
        esac ;;
      esac ;;
    "user password")
      case $prev in
        --new-password-file) : ;;
        --iterations) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--new-password-file --iterations --dry-run --force --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) names=$(__sluice_names user) ;;
        esac ;;
      esac ;;
    "user delete")
      case $prev in
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--dry-run --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) names=$(__sluice_names user) ;;
        esac ;;
      esac ;;
    "transaction list")
      case $prev in
        --state) words="Empty Ongoing PrepareCommit PrepareAbort CompleteCommit CompleteAbort" ;;
        --open-for) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--state --open-for --hanging --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
        esac ;;
      esac ;;
    "transaction describe")
      case $prev in
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) names=$(__sluice_names transaction) ;;
        esac ;;
      esac ;;
    "transaction abort")
      case $prev in
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--hanging --dry-run --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) names=$(__sluice_names transaction) ;;
        esac ;;
      esac ;;
    "acl list")
      case $prev in
        --for) names=$(__sluice_names user) ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--for --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) : ;;
        esac ;;
      esac ;;
    "acl add")
      case $prev in
        --host) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--deny --host --dry-run --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) : ;;
        esac ;;
      esac ;;
    "acl remove")
      case $prev in
        --host) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--deny --allow --host --dry-run --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) : ;;
        esac ;;
      esac ;;
    "acl explain")
      case $prev in
        --for) names=$(__sluice_names user) ;;
        --resource) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--for --resource --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
        esac ;;
      esac ;;
    "quota list")
      case $prev in
        --for) names=$(__sluice_names user) ;;
        --client-id) : ;;
        --ip) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--for --client-id --ip --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
        esac ;;
      esac ;;
    "quota add")
      case $prev in
        --for) names=$(__sluice_names user) ;;
        --client-id) : ;;
        --ip) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--for --client-id --ip --dry-run --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) : ;;
        esac ;;
      esac ;;
    "quota remove")
      case $prev in
        --for) names=$(__sluice_names user) ;;
        --client-id) : ;;
        --ip) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--for --client-id --ip --dry-run --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) : ;;
        esac ;;
      esac ;;
    "cluster status")
      case $prev in
        -w | --watch) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="-w --watch --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
        esac ;;
      esac ;;
    "cluster quorum")
      case $prev in
        --address) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--address --dry-run --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) words="add remove" ;;
        esac ;;
      esac ;;
    "cluster connections")
      case $prev in
        --broker) : ;;
        --match) : ;;
        --limit) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--broker --match --limit --metrics --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
        esac ;;
      esac ;;
    "cluster reassign")
      case $prev in
        -p | --partition) names=$(__sluice_names topic) ;;
        -f | --file) : ;;
        --throttle) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="-p --partition -f --file --execute --cancel --throttle --wait --force --dry-run --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
        esac ;;
      esac ;;
    "cluster disks")
      case $prev in
        -m | --move) names=$(__sluice_names topic) ;;
        --throttle) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="-m --move --throttle --wait --force --dry-run --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
        esac ;;
      esac ;;
    "cluster elect")
      case $prev in
        -p | --partition) names=$(__sluice_names topic) ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="-p --partition --preferred --unclean --all --force --dry-run --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) names=$(__sluice_names topic) ;;
        esac ;;
      esac ;;
    "cluster can-stop")
      case $prev in
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--wait --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) : ;;
        esac ;;
      esac ;;
    "cluster drain")
      case $prev in
        --throttle) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--fewer-replicas --throttle --force --plan --dry-run --cancel --undo --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) : ;;
        esac ;;
      esac ;;
    "cluster remove")
      case $prev in
        --throttle) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--fewer-replicas --throttle --force --yes --cancel --dry-run --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output -h --help" ;;
          *) : ;;
        esac ;;
      esac ;;
    "cluster format")
      case $prev in
        *) case $cur in
          -*) words="-h --help" ;;
          *) compopt +o default -o dirnames 2>/dev/null ;;
        esac ;;
      esac ;;
    "cluster recover")
      case $prev in
        --lost) : ;;
        --from) : ;;
        --cluster) : ;;
        --node-id) : ;;
        --config) : ;;
        --set) __sluice_broker_configs ;;
        *) case $cur in
          -*) words="--lost --from --cluster --node-id --config --set -h --help" ;;
          *) compopt +o default -o dirnames 2>/dev/null ;;
        esac ;;
      esac ;;
    "cluster handover")
      case $prev in
        --from) : ;;
        --config) : ;;
        --set) __sluice_broker_configs ;;
        *) case $cur in
          -*) words="--from --config --set -h --help" ;;
          *) compopt +o default -o dirnames 2>/dev/null ;;
        esac ;;
      esac ;;
    "cluster balance")
      case $prev in
        --max-moves) : ;;
        --throttle) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--plan --dry-run --max-moves --throttle --wait --force --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
        esac ;;
      esac ;;
    "cluster features")
      case $prev in
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
        esac ;;
      esac ;;
    "cluster upgrade")
      case $prev in
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--dry-run --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) : ;;
        esac ;;
      esac ;;
    "cluster reset")
      case $prev in
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--keep-topics -y --yes --dry-run --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
        esac ;;
      esac ;;
    "cluster log-level")
      case $prev in
        --broker) : ;;
        --client-id) : ;;
        --topic) names=$(__sluice_names topic) ;;
        --group) names=$(__sluice_names group) ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--broker --client-id --topic --group --dry-run --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) words="trace debug info warning error" ;;
        esac ;;
      esac ;;
    "certificate "*)
      case $prev in
        --client) : ;;
        --dir) compopt +o default -o dirnames 2>/dev/null ;;
        --days) : ;;
        *) case $cur in
          -*) words="--client --dir --days -h --help" ;;
          *) : ;;
        esac ;;
      esac ;;
    "log dump")
      case $prev in
        --from) : ;;
        --decode) words="auto offsets transactions metadata share none" ;;
        -o | --output) words="text json" ;;
        *) case $cur in
          -*) words="--batches --uncommitted --show-secrets --from --decode -o --output -h --help" ;;
          *) : ;;
        esac ;;
      esac ;;
    "log verify")
      case $prev in
        --config) : ;;
        --set) __sluice_broker_configs ;;
        -o | --output) words="text json" ;;
        *) case $cur in
          -*) words="--deep --config --set -o --output -h --help" ;;
          *) compopt +o default -o dirnames 2>/dev/null ;;
        esac ;;
      esac ;;
    "stream run")
      case $prev in
        --application-id) : ;;
        --state-dir) compopt +o default -o dirnames 2>/dev/null ;;
        --guarantee) words="exactly-once at-least-once" ;;
        --dead-letter-topic) names=$(__sluice_names topic) ;;
        --late-topic) names=$(__sluice_names topic) ;;
        --idle-timeout) : ;;
        --commit-interval) : ;;
        --session-timeout) : ;;
        --standby-replicas) : ;;
        --registry) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_stream_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        *) case $cur in
          -*) words="--application-id --state-dir --guarantee --dead-letter-topic --late-topic --idle-timeout --accept-state-changes --commit-interval --session-timeout --standby-replicas --registry --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -h --help" ;;
          *) : ;;
        esac ;;
      esac ;;
    "stream test")
      case $prev in
        -i | --input) : ;;
        --topic) names=$(__sluice_names topic) ;;
        --advance) : ;;
        --idle-timeout) : ;;
        --registry) : ;;
        --schema) names=$(__sluice_names schema) ;;
        --format) words="json raw" ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        *) case $cur in
          -*) words="-i --input --topic --advance --order --idle-timeout --registry --schema --format --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -h --help" ;;
          *) : ;;
        esac ;;
      esac ;;
    "stream deploy")
      case $prev in
        --name) : ;;
        --guarantee) words="exactly-once at-least-once" ;;
        --dead-letter-topic) names=$(__sluice_names topic) ;;
        --late-topic) names=$(__sluice_names topic) ;;
        --idle-timeout) : ;;
        --commit-interval) : ;;
        --session-timeout) : ;;
        --standby-replicas) : ;;
        --registry) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_stream_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        *) case $cur in
          -*) words="--name --guarantee --dead-letter-topic --late-topic --idle-timeout --accept-state-changes --commit-interval --session-timeout --standby-replicas --registry --dry-run --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -h --help" ;;
          *) : ;;
        esac ;;
      esac ;;
    "stream query")
      case $prev in
        --from) : ;;
        --to) : ;;
        --since) : ;;
        --until) : ;;
        -n | --limit) : ;;
        --wait) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--from --to --since --until -n --limit --wait --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) : ;;
        esac ;;
      esac ;;
    "stream reset")
      case $prev in
        --state-dir) compopt +o default -o dirnames 2>/dev/null ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        *) case $cur in
          -*) words="--dry-run --state-dir --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -h --help" ;;
          *) : ;;
        esac ;;
      esac ;;
    "stream list")
      case $prev in
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
        esac ;;
      esac ;;
    "stream logs")
      case $prev in
        -n | --last) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        *) case $cur in
          -*) words="-n --last -f --follow --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -h --help" ;;
          *) names=$(__sluice_names stream) ;;
        esac ;;
      esac ;;
    "stream pause")
      case $prev in
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        *) case $cur in
          -*) words="--dry-run --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -h --help" ;;
          *) names=$(__sluice_names stream) ;;
        esac ;;
      esac ;;
    "stream resume")
      case $prev in
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        *) case $cur in
          -*) words="--dry-run --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -h --help" ;;
          *) names=$(__sluice_names stream) ;;
        esac ;;
      esac ;;
    "stream remove")
      case $prev in
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        *) case $cur in
          -*) words="--dry-run --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -h --help" ;;
          *) names=$(__sluice_names stream) ;;
        esac ;;
      esac ;;
    "dashboard "*)
      case $prev in
        --http) : ;;
        --http-tls) : ;;
        --allow-host) : ;;
        --registry) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        *) case $cur in
          -*) words="--http --http-tls --allow-remote --allow-host --login --no-login --read-only --registry --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -h --help" ;;
        esac ;;
      esac ;;
    "bench "*)
      case $prev in
        --rate) : ;;
        --size) : ;;
        --duration) : ;;
        --acks) words="all -1 1 0" ;;
        -z | --compression) words="none gzip snappy lz4 zstd" ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--rate --size --duration --acks -z --compression --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) names=$(__sluice_names topic) ;;
        esac ;;
      esac ;;
    "doctor "*)
      case $prev in
        --bundle) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--bundle --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
        esac ;;
      esac ;;
    "telemetry subscribe")
      case $prev in
        --metrics) : ;;
        --match) : ;;
        --interval-ms) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--metrics --match --interval-ms --dry-run --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) : ;;
        esac ;;
      esac ;;
    "telemetry list")
      case $prev in
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
        esac ;;
      esac ;;
    "telemetry unsubscribe")
      case $prev in
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--dry-run --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) : ;;
        esac ;;
      esac ;;
    "context list")
      case $prev in
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="-o --output --heads -h --help" ;;
        esac ;;
      esac ;;
    "context set")
      case $prev in
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        *) case $cur in
          -*) words="--context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -h --help" ;;
          *) names=$(__sluice_names context) ;;
        esac ;;
      esac ;;
    "context use")
      case $prev in
        *) case $cur in
          -*) words="-h --help" ;;
          *) names=$(__sluice_names context) ;;
        esac ;;
      esac ;;
    "context remove")
      case $prev in
        *) case $cur in
          -*) words="-h --help" ;;
          *) names=$(__sluice_names context) ;;
        esac ;;
      esac ;;
    "fault add")
      case $prev in
        --error) : ;;
        --delay) : ;;
        --count) : ;;
        --topic) names=$(__sluice_names topic) ;;
        --partition) : ;;
        --group) names=$(__sluice_names group) ;;
        --transactional-id) : ;;
        --client-id) : ;;
        --broker) : ;;
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--error --after-append --lose-response --delay --count --topic --partition --group --transactional-id --client-id --broker --dry-run --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) words="produce fetch list-offsets metadata offset-commit offset-fetch find-coordinator join-group heartbeat leave-group sync-group init-producer-id add-partitions-to-txn add-offsets-to-txn end-txn txn-offset-commit consumer-group-heartbeat share-group-heartbeat share-fetch share-acknowledge streams-group-heartbeat" ;;
        esac ;;
      esac ;;
    "fault list")
      case $prev in
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
        esac ;;
      esac ;;
    "fault remove")
      case $prev in
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--dry-run --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
          *) : ;;
        esac ;;
      esac ;;
    "fault clear")
      case $prev in
        --context) names=$(__sluice_names context) ;;
        -b | --bootstrap) : ;;
        --timeout) : ;;
        --config | --command-config) : ;;
        --set) __sluice_client_configs ;;
        --ca) : ;;
        --user) : ;;
        --password-file) : ;;
        --cert) : ;;
        -o | --output) words="table json" ;;
        *) case $cur in
          -*) words="--dry-run --context -b --bootstrap --timeout --config --command-config --set --ca --user --password-file --cert -o --output --heads -h --help" ;;
        esac ;;
      esac ;;
    "demo "*)
      case $prev in
        --brokers) : ;;
        --http) : ;;
        --port) : ;;
        --set) __sluice_broker_configs ;;
        *) case $cur in
          -*) words="--brokers --http --port --idle --fixture --set --logs -h --help" ;;
        esac ;;
      esac ;;
    "help "*)
      case $prev in
        *) case $cur in
          -*) words="-h --help" ;;
          *) words="broker controller topic produce consume work group backup mirror schema config apply export user transaction acl quota cluster certificate log stream dashboard bench doctor telemetry context fault demo help completions installation tutorial clients concepts safety faq compared managing-topics typescript client-guides scripting console searching consumer-groups queues workers retention exactly-once streams schema-values schema-registry cluster-file testing pytest test-fixtures test-controls running clustering production sizing remote-storage buckets security teams monitoring damage backup upgrading troubleshooting mirroring migrating cli other-tools stream-reference admin-methods rest limits configs metrics api-versions extensions" ;;
        esac ;;
      esac ;;
    "completions "*)
      case $prev in
        *) case $cur in
          -*) words="-h --help" ;;
          *) words="bash zsh fish powershell" ;;
        esac ;;
      esac ;;
  esac
}

complete -o default -F _sluice sluice
