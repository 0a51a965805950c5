// deno-fmt-ignore-file
// deno-lint-ignore-file
/**
 * The dashboard's files by name, each before those that refer to it.
 * Written by scripts/build_dashboard.ts from src/http/dashboard/client; do not edit.
 */

export const bundle: Readonly<Record<string, string>> = {
  "libraries.js": `var le,Jo,Di,Yt,Mi,Hn,Zo,Cn,Qo,Ci,Ai,Xo,cn=Symbol.for("pv"),Fn={},Nn=[],Ef=/^m(i|n|o|s|text|space)$/,On=Array.isArray,Rn=Nn.slice,qt=Object.assign;function ul(e){e&&e.parentNode&&e.remove()}function er(e,t,l){var n,o,s,f={},c=arguments.length;for(s in t)s=="key"?n=t[s]:s=="ref"&&typeof e!="function"?o=t[s]:f[s]=t[s];return c>2&&(f.children=c>3?Rn.call(arguments,2):l),cl(e,f,n,o,null)}function Yc(e,t,l){var n,o,s,f=qt({},e.props),c=arguments.length;for(s in t)s=="key"?n=t[s]:s=="ref"&&typeof e.type!="function"?o=t[s]:f[s]=t[s];return c>2&&(f.children=c>3?Rn.call(arguments,2):l),cl(e.type,f,n!==void 0?n:e.key,o!==void 0?o:e.ref,null)}function cl(e,t,l,n,o){var s={type:e,props:t,key:l,ref:n,__k:null,__:null,__b:0,__e:null,__c:null,constructor:cn,__v:o||++Jo,__i:-1,__u:0};return!o&&le.vnode&&le.vnode(s),s}function qc(){return{current:null}}function Ot(e){return e.children}function zl(e,t){this.props=e,this.context=t,this.__g=0}function Kt(e,t){if(t==null)return e.__&&Kt(e.__,e.__i+1);for(var l;t<e.__k.length;t++)if((l=e.__k[t])&&l.__e)return l.__e;return typeof e.type!="function"||e.props.__P?null:Kt(e)}function Mf(e){var t,l=e.__v,n=l.__e,o=[],s=[],f=e.__P;f&&((t=qt({constructor:cn},l)).__v=l.__v+1,le.vnode&&le.vnode(t),Li(f,t,l,e.__n,f.namespaceURI,32&l.__u?[n]:null,o,n||Kt(l),32&l.__u,s),t.__v=l.__v,t.__.__k[t.__i]=t,rr(o,t,s),l.__=l.__e=null,t.__e!=n&&tr(t))}function tr(e){if((e=e.__)&&e.__c&&!e.props.__P)return e.__e=null,e.__k.some(function(t){return t&&(e.__e=t.__e)}),tr(e)}function Pi(e){(8&e.__g||(e.__g|=8,Yt.push(e),Hn++))&&Mi==le.debounceRendering||((Mi=le.debounceRendering)||queueMicrotask)(lr)}function lr(){try{for(var e,t=1;Yt.length;)Yt.length>t&&Yt.sort(Zo),e=Yt.shift(),t=Yt.length,8&e.__g&&Mf(e)}finally{(Hn=Yt.length)&&(Mi||queueMicrotask)(lr)}}function nr(e,t,l,n,o,s,f,c,_,h,d){var g,y,m,x,A,M,C=n.__k||Nn,w=t.length;for(_=Af(l,t,C,_,w),g=0;g<w;g++)(m=l.__k[g])!=null&&(y=~m.__i&&C[m.__i]||Fn,m.__i=g,M=Li(e,m,y,o,s,f,c,_,h,d),x=m.__e,(y.ref!=m.ref||8&y.__u)&&(y.ref&&Hi(y.ref,null,m,y),m.ref&&d.push(m.ref,m.__c||x,m)),A=A||x,4&m.__u?(_=ir(m,_,e,!y.__v),y.__e&&(y.__e=null)):typeof m.type=="function"&&M!==void 0?_=M:x&&(_=x.nextSibling),m.__u&=-21);return l.__e=A,_}function Af(e,t,l,n,o){var s,f,c,_,h,d,g,y,m,x=l.length,A=x,M=0,C=0,w=e.__k=Array(o);for(s=0;s<o;s++)(f=t[s])!=null&&typeof f!="boolean"&&typeof f!="function"?(typeof f!="object"||f.constructor===String?f=w[s]=cl(null,f):On(f)?f=w[s]=cl(Ot,{children:f}):f.constructor===cn&&f.__b?f=w[s]=cl(f.type,f.props,f.key,f.ref,f.__v):w[s]=f,_=s+M,f.__=e,f.__b=e.__b+1,c=null,~(h=f.__i=Df(f,l,_,A))&&(A--,(c=l[h])&&(c.__u|=2)),c&&c.__v?(f.__u|=16,h==_-1?M--:h==_+1?M++:h!=_&&(h>_?M--:M++,C=1)):(~h||(o>x?M--:o<x&&M++),typeof f.type!="function"&&(f.__u|=4))):w[s]=null;if(C){for(d=[],g=[],s=0;s<o;s++)if((f=w[s])&&16&f.__u){for(M=0,y=d.length;M<y;)d[m=M+y>>1]<f.__i?M=m+1:y=m;d[M]=f.__i,g[s]=M+1}for(M=d.length;s--;)g[s]&&(g[s]==M?M--:w[s].__u|=4)}if(A)for(s=0;s<x;s++)!(c=l[s])||2&c.__u||(c.__e==n&&(n=Kt(c)),Fi(c,c));return n}function ir(e,t,l,n){var o,s,f,c;if(typeof e.type=="function"){if(e.props.__P)return t;if(o=e.__k)for(s=0;s<o.length;s++)o[s]&&(o[s].__=e,t=ir(o[s],t,l,!1));return t}for(t&&!t.parentNode&&(t=Kt(e))&&!t.parentNode&&(t=null),f=e.__e,c=t;c&&c.nodeType==8;)c=c.nextSibling;for(f!=c&&(!n&&l.moveBefore&&f.parentNode?l.moveBefore(f,t):l.insertBefore(f,t||null)),t=f;(t=t&&t.nextSibling)&&t.nodeType==8&&!t.data.startsWith("$s"););return t}function Pf(e,t){return t=t||[],e!=null&&typeof e!="boolean"&&(On(e)?e.some(function(l){Pf(l,t)}):t.push(e)),t}function Df(e,t,l,n){var o,{key:s,type:f}=e,c=t[l],_=c&&!(2&c.__u);if(c===null&&s==null||_&&s==c.key&&f==c.type)return l;if(n>(_?1:0)){for(o=l-1;o>=0;o--)if((c=t[o])&&!(2&c.__u)&&s==c.key&&f==c.type)return o;for(o=l+1;o<t.length;o++)if((c=t[o])&&!(2&c.__u)&&s==c.key&&f==c.type)return o}return-1}function Ko(e,t,l){l==null&&(l=""),t[0]=="-"?e.setProperty(t,l):e[t]=l}function Dn(e,t,l,n,o){var s,f;if(t=="style")if(typeof l=="string")e.style.cssText=l;else{if(typeof n=="string"&&(e.style.cssText=n=""),n)for(t in n)l&&t in l||Ko(e.style,t);if(l)for(t in l)n&&l[t]==n[t]||Ko(e.style,t,l[t])}else if(t[0]=="o"&&t[1]=="n")typeof l!="function"&&(l=null),typeof n!="function"&&(n=null),(e.__e||(e.__e={}))[t]=l,l&&n||(f=Ai[t]||(Ai[t]=Cf(t)),(e.__a||(e.__a={}))[t]=Ci,s=t!=(t=t.replace(Qo,"$1")),(t=t.slice(2))[0]<"a"&&(t=t.toLowerCase()),l?e.addEventListener(t,f,s):e.removeEventListener(t,f,s));else{if(o=="http://www.w3.org/2000/svg")t=t.replace(/xlink(H|:h)/,"h").replace(/sName$/,"s");else if(t!="width"&&t!="height"&&t!="href"&&t!="list"&&t!="form"&&t!="tabIndex"&&t!="download"&&t!="rowSpan"&&t!="colSpan"&&t!="role"&&t!="popover"&&t in e)try{return void(e[t]=l==null?"":l)}catch(c){}if(typeof l=="function")return;l==null||l===!1&&t[4]!="-"?e.removeAttribute(t):e.setAttribute(t,t=="popover"&&l==1?"":l)}}function Cf(e){return function(t){var l=this.__e;if(l){if(l=l[e],t[Cn]==null)t[Cn]=Ci++;else if(t[Cn]<this.__a[e])return;return l(le.event?le.event(t):t)}}}function Li(e,t,l,n,o,s,f,c,_,h){var d,g,y,m,x,A,M,C,w,P,k,q,N,K,U,Z,I,E,G=t.type;if(t.constructor!==cn)return null;128&l.__u&&(_=32&l.__u,d=l.__c.__z)&&(t.__u|=_,g=s=[],d.nodeType==8?c=Ln(d,s):s.push(d),c=s[0]||c),(d=le.__b)&&d(t);e:if(typeof G=="function"){y=f.length;try{if(C=t.props,w=(d=G.prototype)&&d.render,P=(d=G.contextType)&&n[d.__c],k=d?P?P.props.value:d.__:n,(m=l.__c)?(t.__c=m,2&m.__g&&(m.__g|=1)):(w?t.__c=m=new G(C,k):(t.__c=m=new zl(C,k),m.constructor=G,m.render=Hf),P&&P.sub(m),m.state||(m.state={}),m.__n=n,m.__g|=8,m.__h=[],m.__k=[]),w&&(m.__s||(m.__s=m.state),G.getDerivedStateFromProps&&(m.__s==m.state&&(m.__s=qt({},m.__s)),qt(m.__s,G.getDerivedStateFromProps(C,m.__s)))),x=m.props,A=m.state,m.__v=t,l.__c){if(C!==x&&w&&!G.getDerivedStateFromProps&&m.componentWillReceiveProps&&m.componentWillReceiveProps(C,k),t.__v==l.__v&&!(8&m.__g)||!(4&m.__g)&&m.shouldComponentUpdate&&m.shouldComponentUpdate(C,m.__s,k)===!1){t.__v!=l.__v&&(m.props=C,m.state=m.__s,m.__g&=-9),t.__e=l.__e,t.__k=l.__k,t.__k.some(function(L){L&&(L.__=t)}),Nn.push.apply(m.__h,m.__k),m.__k=[],m.__h.length&&f.push(m),c=Kt(l);break e}m.componentWillUpdate&&m.componentWillUpdate(C,m.__s,k),w&&m.componentDidUpdate&&m.__h.push(function(){m.componentDidUpdate(x,A,M)})}else w&&!G.getDerivedStateFromProps&&m.componentWillMount&&m.componentWillMount(),w&&m.componentDidMount&&m.__h.push(m.componentDidMount);m.context=k,m.props=C,m.__P=e,m.__g&=-5,q=le.__r,N=w?25:0;do m.__g&=-9,q&&q(t),d=m.render(m.props,m.state=m.__s,m.context);while(8&m.__g&&++N<25);w&&(Nn.push.apply(m.__h,m.__k),m.__k=[]),m.state=m.__s,m.getChildContext&&(n=qt({},n,m.getChildContext())),w&&l.__c&&m.getSnapshotBeforeUpdate&&(M=m.getSnapshotBeforeUpdate(x,A)),K=d&&d.type===Ot&&d.key==null?d.props.children:d,C.__P&&(d=c,o=(e=C.__P).namespaceURI,_=s=null,l.props&&l.props.__P!=e&&(l.__k.some(function(L){L&&Fi(L,L)}),l.__k=null),c=l.__k?Kt(l,0):null),c=nr(e,On(K)?K:[K],t,l,n,o,s,f,c,_,h),C.__P&&(t.__e=null,c=d),t.__u&=-161,g&&g.some(ul),m.__h.length&&f.push(m),1&m.__g&&(m.__g&=-4)}catch(L){if(f.length=y,t.__v=null,_||s)if(L&&L.then){if(t.__u|=128|_,s){for(~(I=s.indexOf(c||void 0))||(I=s.length);(E=s[I-1])&&E.nodeType==8;)I--;for(;I<s.length;I++)if(E=s[I])if(s[I]=null,U){if(E==Z)break}else{if(E.nodeType!=8)break;E.data.startsWith("$s")&&(Z=Ln(U=E))}}if(!U){for(;c&&c.nodeType==8&&c.nextSibling;)c=c.nextSibling;U=c}(d=Ln(U=t.__c.__z||(t.__c.__z=U)))?(t.__e=U,c=d):t.__e=c,c=c&&c.nextSibling}else s&&s.some(ul);else t.__e=l.__e;t.__k||(t.__k=l.__k||[]),L&&L.then||or(t),le.__e(L,t,l)}}else c=t.__e=Lf(l.__e,t,l,n,o,s,f,_,h,e);return(d=le.diffed)&&d(t),c}function Ln(e,t){if(e&&e.nodeType==8&&e.data.startsWith("$s"))for(var l=1;e=e.nextSibling;){if(e.nodeType==8){if(e.data.startsWith("$s"))l++;else if(e.data.startsWith("/$s")&&!--l)return e}t&&t.push(e)}}function or(e){e&&(e.__c&&(e.__c.__g|=4),e.__k&&e.__k.some(or))}function rr(e,t,l){for(var n=0;n<l.length;)Hi(l[n++],l[n++],l[n++]);le.__c&&le.__c(t,e),e.some(function(o){try{e=o.__h,o.__h=[],e.some(function(s){s.call(o)})}catch(s){le.__e(s,o.__v)}})}function Lf(e,t,l,n,o,s,f,c,_,h){var d,g,y,m,x,A,M,C,w=l.props||Fn,{props:P,type:k}=t;if(k=="svg"?o="http://www.w3.org/2000/svg":k=="math"?o="http://www.w3.org/1998/Math/MathML":o||(o="http://www.w3.org/1999/xhtml"),s){for(d=0;d<s.length;d++)if((x=s[d])&&(k?x.localName==k:x.nodeType==3)){e=x,s[d]=null;break}}if(!e){if(C=h.ownerDocument||document,!k)return C.createTextNode(P);e=C.createElementNS(o,k,P.is?P:h),c&&(le.__m&&le.__m(t,s),c=!1),s=null}if(k){if(h=k=="template"&&e.content||e,s=k=="textarea"&&P.defaultValue!=null?null:s&&Rn.call(h.childNodes),!c&&s)for(w={},d=0;d<e.attributes.length;d++)w[(x=e.attributes[d]).name]=x.value;for(d in w)x=w[d],d=="dangerouslySetInnerHTML"?y=x:d=="children"||(d in P)||d=="value"&&("defaultValue"in P)||d=="checked"&&("defaultChecked"in P)||Dn(e,d,null,x,o);for(d in P)x=P[d],d=="children"?m=x:d=="dangerouslySetInnerHTML"?g=x:d=="value"?A=x:d=="checked"?M=x:c&&typeof x!="function"||w[d]===x||Dn(e,d,x,w[d],o);g?(c||y&&(g.__html==y.__html||g.__html==e.innerHTML)||(e.innerHTML=g.__html),t.__k=[]):(y&&(e.textContent=""),(k=="foreignObject"||o=="http://www.w3.org/1998/Math/MathML"&&Ef.test(k))&&(o="http://www.w3.org/1999/xhtml"),nr(h,On(m)?m:[m],t,l,n,o,s,f,s?s[0]:l.__k&&Kt(l,0),c,_),s&&s.some(ul)),c&&k!="textarea"||(d="value",k=="progress"&&A==null?e.removeAttribute(d):A==null||A===e[d]&&(k!="progress"||A)||Dn(e,d,A,w[d],o),d="checked",M!=null&&M!=e[d]&&Dn(e,d,M,w[d],o))}else w===P||c&&e.data==P||(e.data=P);return e}function Hi(e,t,l,n){try{typeof e=="function"?t?t.__x=e(t)||1:n&&(n=n.__c||n.__e)&&(t=n.__x)&&(n.__x=null,typeof t=="function"?t():e(null)):e.current=t}catch(o){le.__e(o,l)}}function Fi(e,t,l){var n,o,s,f;if(le.unmount&&le.unmount(e),!(n=e.ref)||n.current&&n.current!=e.__e||Hi(n,null,t,e),n=e.__c){if(n.componentWillUnmount)try{n.componentWillUnmount()}catch(c){le.__e(c,t)}n.__P=n.__n=null}if(n=e.__k)for(f=0;f<n.length;f++)n[f]&&Fi(n[f],t,typeof e.type!="function"||l&&!e.props.__P);!l&&(n=e.__c)&&(n=n.__z)&&(o=Ln(n,s=[]))&&(n==e.__e&&s.some(ul),ul(o),ul(n)),l||ul(e.__e),e.__e=e.__c=e.__=null}function Hf(e,t,l){return this.constructor(e,l)}function Ff(e,t){var l,n,o,s;le.__&&le.__(e,t),t.nodeType==9&&(t=t.documentElement),n=(l=e&&32&e.__u)?null:t.__k,t.__k=cl(Ot,{children:[e]}),o=[],s=[],Li(t,t.__k,n||Fn,Fn,t.namespaceURI,n?null:t.firstChild?Rn.call(t.childNodes):null,o,n?n.__e:t.firstChild,l,s),rr(o,t.__k,s),t.__k.props.children=null}function Kc(e,t){e&&typeof e=="object"&&(e.__u|=32),Ff(e,t)}function Jc(e){function t(l){var n,o;return this.getChildContext||(n=new Set,(o={})[t.__c]=this,this.getChildContext=function(){return o},this.shouldComponentUpdate=function(s){this.props.value!=s.value&&n.forEach(function(f){f.__g|=4,Pi(f)})},this.sub=function(s){n.add(s);var f=s.componentWillUnmount;s.componentWillUnmount=function(){n.delete(s),f&&f.call(s)}}),l.children}return t.__c="__cC"+Xo++,t.__=e,t.Provider=(t.Consumer=function(l,n){return l.children(n)}).contextType=t,t}function Nf(e){return e.children}function Zc(e,t){return cl(Nf,{__P:t,children:e})}le={__e:function(e,t,l,n){for(var o,s,f;t=t.__;)if((o=t.__c)&&!(1&o.__g)){o.__g|=4;try{if((f=(s=o.constructor)&&s.getDerivedStateFromError)&&o.setState(s.getDerivedStateFromError(e)),o.componentDidCatch&&(o.componentDidCatch(e,n||{}),f=1),f&&8&o.__g)return void(o.__g|=2)}catch(c){e=c}}throw Hn=0,e}},Jo=0,Di=function(e){return e!=null&&e.constructor===cn},zl.prototype.setState=function(e,t){var l=this.__s;l&&l!=this.state||(l=this.__s=qt({},this.state)),typeof e=="function"&&(e=e(qt({},l),this.props)),e&&(qt(l,e),this.__v&&(t&&this.__k.push(t),Pi(this)))},zl.prototype.forceUpdate=function(e){this.__v&&(this.__g|=4,e&&this.__h.push(e),Pi(this))},zl.prototype.render=Ot,Yt=[],Hn=0,Zo=function(e,t){return e.__v.__b-t.__v.__b},Cn=Symbol(),Qo=/(PointerCapture)$|Capture$/i,Ci=0,Ai={},Xo=0;var Rt,ve,Ni,sr,Oi=Object.is,Wl=0,mr=[],Ri=[],Te=le,{__b:fr,__r:ur,diffed:cr,__c:ar,unmount:_r,__:pr}=Te;function al(e,t){Te.__h&&Te.__h(ve,e,Wl||t),Wl=0;var l=ve.__H||(ve.__H={__:[],__h:[]});return e>=l.__.length&&l.__.push({}),l.__[e]}function Of(e){return Wl=1,Rf(gr,e)}function Rf(e,t,l){var n=al(Rt++,2);if(n.t=e,!n.__c&&(n.__=[l?l(t):gr(void 0,t),function(s){var f=(n.__N||n.__)[0],c=n.t(f,s);Oi(f,c)||(n.__N=[c,n.__[1]],n.__c.setState({}))}],n.__c=ve,!ve.__f)){ve.__f=!0;var o=ve.shouldComponentUpdate;ve.shouldComponentUpdate=function(s,f,c){var _=this.__H;if(!_)return!0;var h=!1,d=this.props!=s;if(_.__.some(function(y){y.__N&&(h=!0,Oi(y.__[0],y.__N[0])||(d=!0))}),o){var g=o.call(this,s,f,c);return h?g||d:g}return!h||d}}return n.__}function zi(e,t){var l=al(Rt++,3);!Te.__s&&Ii(l.__H,t)&&(l.__P=!0,l.__=e,l.u=t,ve.__H.__h.push(l))}function Vf(e,t){var l=al(Rt++,4);!Te.__s&&Ii(l.__H,t)&&(l.__P=!1,l.__=e,l.u=t,ve.__h.push(l))}function Wi(e){return Wl=5,_l(function(){return{current:e}},[])}function ea(e,t,l){Wl=6,Vf(function(){if(typeof e=="function"){var n=e(t());return function(){e(null),typeof n=="function"&&n()}}if(e)return e.current=t(),function(){return e.current=null}},l==null?l:l.concat(e))}function _l(e,t){var l=al(Rt++,7);return Ii(l.__H,t)&&(l.__=e(),l.__H=t),l.__}function ta(e,t){return Wl=8,_l(function(){return e},t)}function la(e){var t=ve.context[e.__c],l=al(Rt++,9);return l.c=e,t?(l.__==null&&(l.__=!0,t.sub(ve)),t.props.value):e.__}function na(e,t){Te.useDebugValue&&Te.useDebugValue(t?t(e):e)}function ia(e){var t=al(Rt++,10),l=Of();return t.__=e,ve.componentDidCatch||(ve.componentDidCatch=function(n,o){t.__&&t.__(n,o),l[1](n)}),[l[0],function(){return l[1]()}]}function oa(){var e=al(Rt++,11);if(!e.__){for(var t=ve.__v;!t.__m&&t.__;)t=t.__;var l=t.__m||(t.__m=[0,0]);e.__="P"+l[0]+"-"+l[1]++}return e.__}function zf(){var e;do{for(;e=Ri.shift();)try{an(e)}catch(l){Te.__e(l,{__:(e=e.__P)&&e.__v})}for(;e=mr.shift();){var t=e.__H;if(e.__P&&t)try{t.__h.some(an),t.__h.some(Vi),t.__h=[]}catch(l){t.__h=[],Te.__e(l,e.__v)}}}while(Ri.length)}Te.__b=function(e){ve=null,fr&&fr(e)},Te.__=function(e,t){e&&t.__k&&t.__k.__m&&(e.__m=t.__k.__m),pr&&pr(e,t)},Te.__r=function(e){ur&&ur(e),Rt=0;var t=(ve=e.__c).__H;t&&(Ni==ve?ve.__h=[]:(t.__h.some(an),t.__h.some(Vi),Rt=0),t.__h=[],t.__.some(function(l){l.__N&&(l.__=l.__N),l.u=l.__N=void 0})),Ni=ve},Te.diffed=function(e){cr&&cr(e);var t=e.__c;t&&t.__H&&(t.__H.__h.length&&dr(mr.push(t)),t.__H.__.some(function(l){l.u&&(l.__H=l.u)})),Ni=ve=null},Te.__c=function(e,t){t.some(function(l){try{l.__h.some(an),l.__h=l.__h.filter(function(n){return!n.__||Vi(n)})}catch(n){l.__h=[function(){throw n}]}}),ar&&ar(e,t)},Te.unmount=function(e){_r&&_r(e);var t,l,n=e.__c;n&&n.__H&&(n.__H.__.some(function(o){try{if(o.__P&&o.__c){if(l===void 0){for(l=e.__;l&&(!l.__c||!l.__c.__P);)l=l.__;l=l&&l.__c}o.__P=l,dr(Ri.push(o))}else an(o)}catch(s){t=s}}),n.__H=void 0,t&&Te.__e(t,n.__v))};var hr=typeof requestAnimationFrame=="function";function Wf(e){var t,l=function(){clearTimeout(n),hr&&cancelAnimationFrame(t),setTimeout(e)},n=setTimeout(l,35);hr&&(t=requestAnimationFrame(l))}function dr(e){e!=1&&sr==Te.requestAnimationFrame||((sr=Te.requestAnimationFrame)||Wf)(zf)}function an(e){var t=ve,l=e.__c;typeof l=="function"&&(e.__c=void 0,l()),ve=t}function Vi(e){var t=ve;e.__c=e.__(),ve=t}function Ii(e,t){return!e||e.length!=t.length||t.some(function(l,n){return!Oi(l,e[n])})}function gr(e,t){return typeof t=="function"?t(e):t}var If=Symbol.for("preact-signals");function In(){if(!(Vt>1)){var e,t=!1;(function(){var o=zn;zn=void 0;while(o!==void 0){var s=o.S;if(s.v===o.v){for(var f=s.t;f!==void 0;f=f.x)if(f.i===o.i)f.i=s.i}o=o.o}})();while(_n!==void 0){var l=_n;_n=void 0,Vn++;while(l!==void 0){var n=l.u;if(l.u=void 0,l.f&=-3,!(8&l.f)&&yr(l))try{l.c()}catch(o){if(!t)e=o,t=!0}l=n}}if(Vn=0,Vt--,t)throw e}else Vt--}function Il(e){if(Vt>0)return e();Ui=++Uf,Vt++;try{return e()}finally{In()}}var ot,be=void 0;function Ul(e){var t=be,l=ot;be=void 0,ot=void 0;try{return e()}finally{be=t,ot=l}}var _n=void 0,Vt=0,Vn=0,Uf=0,Ui=0,zn=void 0,Wn=0;function vr(e){if(be!==void 0){var t=e.n;if(t===void 0||t.t!==be){if(t={i:0,S:e,p:be.s,n:void 0,t:be,e:void 0,x:void 0,r:t},be.s!==void 0)be.s.n=t;if(be.s=t,e.n=t,32&be.f)e.S(t);return t}else if(t.i===-1){if(t.i=0,t.n!==void 0){if(t.n.p=t.p,t.p!==void 0)t.p.n=t.n;t.p=be.s,t.n=void 0,be.s.n=t,be.s=t}return t}}}function Le(e,t){this.v=e,this.i=0,this.n=void 0,this.t=void 0,this.l=0,this.W=t==null?void 0:t.watched,this.Z=t==null?void 0:t.unwatched,this.name=t==null?void 0:t.name}Le.prototype.brand=If;Le.prototype.h=function(){return!0};Le.prototype.S=function(e){var t=this,l=this.t;if(l!==e&&e.e===void 0)if(e.x=l,this.t=e,l!==void 0)l.e=e;else Ul(function(){var n;(n=t.W)==null||n.call(t)})};Le.prototype.U=function(e){var t=this;if(this.t!==void 0){var{e:l,x:n}=e;if(l!==void 0)l.x=n,e.e=void 0;if(n!==void 0)n.e=l,e.x=void 0;if(e===this.t){if(this.t=n,n===void 0)Ul(function(){var o;(o=t.Z)==null||o.call(t)})}}};Le.prototype.subscribe=function(e){var t=this;return Jt(function(){var l=t.value;Ul(function(){return e(l)})},{name:"sub"})};Le.prototype.valueOf=function(){return this.value};Le.prototype.toString=function(){return this.value+""};Le.prototype.toJSON=function(){return this.value};Le.prototype.peek=function(){var e=this;return Ul(function(){return e.value})};Object.defineProperty(Le.prototype,"value",{get:function(){var e=vr(this);if(e!==void 0)e.i=this.i;return this.v},set:function(e){if(e!==this.v){if(Vn>100)throw Error("Cycle detected");(function(l){if(Vt!==0&&Vn===0){if(l.l!==Ui)l.l=Ui,zn={S:l,v:l.v,i:l.i,o:zn}}})(this),this.v=e,this.i++,Wn++,Vt++;try{for(var t=this.t;t!==void 0;t=t.x)t.t.N()}finally{In()}}}});function Un(e,t){return new Le(e,t)}function yr(e){for(var t=e.s;t!==void 0;t=t.n)if(t.S.i!==t.i||!t.S.h()||t.S.i!==t.i)return!0;return!1}function wr(e){for(var t=e.s;t!==void 0;t=t.n){var l=t.S.n;if(l!==void 0)t.r=l;if(t.S.n=t,t.i=-1,t.n===void 0){e.s=t;break}}}function Sr(e){var t=e.s,l=void 0;while(t!==void 0){var n=t.p;if(t.i===-1){if(t.S.U(t),n!==void 0)n.n=t.n;if(t.n!==void 0)t.n.p=n}else l=t;if(t.S.n=t.r,t.r!==void 0)t.r=void 0;t=n}e.s=l}function pl(e,t){Le.call(this,void 0,t),this.x=e,this.s=void 0,this.g=Wn-1,this.f=4}pl.prototype=new Le;pl.prototype.h=function(){if(this.f&=-3,1&this.f)return!1;if((36&this.f)==32)return!0;if(this.f&=-5,this.g===Wn)return!0;if(this.g=Wn,this.f|=1,this.i>0&&!yr(this))return this.f&=-2,!0;var e=be;try{wr(this),be=this;var t=this.x();if(16&this.f||this.v!==t||this.i===0)this.v=t,this.f&=-17,this.i++}catch(l){this.v=l,this.f|=16,this.i++}return be=e,Sr(this),this.f&=-2,!0};pl.prototype.S=function(e){if(this.t===void 0){this.f|=36;for(var t=this.s;t!==void 0;t=t.n)t.S.S(t)}Le.prototype.S.call(this,e)};pl.prototype.U=function(e){if(this.t!==void 0){if(Le.prototype.U.call(this,e),this.t===void 0){this.f&=-33;for(var t=this.s;t!==void 0;t=t.n)t.S.U(t)}}};pl.prototype.N=function(){if(!(2&this.f)){this.f|=6;for(var e=this.t;e!==void 0;e=e.x)e.t.N()}};Object.defineProperty(pl.prototype,"value",{get:function(){if(1&this.f)throw Error("Cycle detected");var e=vr(this);if(this.h(),e!==void 0)e.i=this.i;if(16&this.f)throw this.v;return this.v}});function pn(e,t){return new pl(e,t)}function kr(e){var t=e.j;if(e.j=void 0,typeof t=="function"){Vt++;var l=be;be=void 0;try{t()}catch(n){throw e.f&=-2,e.f|=8,Gi(e),n}finally{be=l,In()}}}function Gi(e){for(var t=e.s;t!==void 0;t=t.n)t.S.U(t);e.x=void 0,e.s=void 0,kr(e)}function Gf(e){if(be!==this)throw Error("Out-of-order effect");Sr(this),be=e,this.f&=-2;try{if(8&this.f)Gi(this)}finally{In()}}function Gl(e,t){if(this.x=e,this.j=void 0,this.s=void 0,this.u=void 0,this.f=32,this.name=t==null?void 0:t.name,ot)ot.push(this)}Gl.prototype.c=function(){var e=this.S();try{if(8&this.f)return;if(this.x===void 0)return;var t=this.x();if(typeof t=="function")this.j=t}finally{e()}};Gl.prototype.S=function(){if(1&this.f)throw Error("Cycle detected");this.f|=1,this.f&=-9,kr(this),wr(this),Vt++;var e=be;return be=this,Gf.bind(this,e)};Gl.prototype.N=function(){if(!(2&this.f))this.f|=2,this.u=_n,_n=this};Gl.prototype.d=function(){if(this.f|=8,!(1&this.f))Gi(this)};Gl.prototype.dispose=function(){this.d()};function Jt(e,t){var l=new Gl(e,t);try{l.c()}catch(o){throw l.d(),o}var n=l.d.bind(l);return n[Symbol.dispose]=n,n}function ji(e){return function(){var t=arguments,l=this;return Il(function(){return Ul(function(){return e.apply(l,[].slice.call(t))})})}}function jf(){var e=ot;return ot=[],function(){var t=ot;if(ot&&e)e=e.concat(ot);return ot=e,t}}var br=function(e,t){t.push(e);for(var l=Object.prototype.toString.call(e)==="[object Object]",n=Object.create(null),o=e;o&&o!==Object.prototype;o=l&&Object.getPrototypeOf(o)){var s=Object.getOwnPropertyDescriptors(o);for(var f in s)if(!n[f]){n[f]=!0;var c=s[f].value;if(typeof c=="function"){if(f!=="constructor")e[f]=ji(c)}else if(o===e&&typeof c=="object"&&c!==null&&!("brand"in c)&&t.indexOf(c)<0)br(c,t)}}};function Bf(e){return function(){var t,l,n=jf();try{l=e.apply(void 0,[].slice.call(arguments))}catch(s){var o=ot;if(ot=void 0,o)try{Il(function(){for(var f=0;f<o.length;f++)try{o[f].dispose()}catch(c){}})}catch(f){}throw s}finally{t=n()}return br(l,[]),l[Symbol.dispose]=ji(function(){if(t)for(var s=0;s<t.length;s++)t[s].dispose();t=void 0}),l}}var Bi,jl,Gn,$f=typeof window<"u"&&!!window.__PREACT_SIGNALS_DEVTOOLS__,xr=[],Tr=[];Jt(function(){Bi=this.N})();function Bl(e,t){le[e]=t.bind(null,le[e]||function(){})}function hn(e){if(Gn){var t=Gn;Gn=void 0,t()}Gn=e&&e.S()}function Er(e){var t=this,l=e.data,n=qf(l);n.name="ReactiveDom",n.value=l;var o=_l(function(){var c=t,_=t.__v;while(_=_.__)if(_.__c){_.__c.__$f|=4;break}var h=pn(function(){var m=n.value.value;return m===0?0:m===!0?"":m||""}),d=pn(function(){return!Array.isArray(h.value)&&!Di(h.value)}),g=Jt(function(){if(this.N=Mr,d.value){var m=h.value;if(c.__v&&c.__v.__e&&c.__v.__e.nodeType===3)c.__v.__e.data=m}}),y=t.__$u.d;return t.__$u.d=function(){g(),y.call(this)},[d,h]},[]),s=o[0],f=o[1];return s.value?f.peek():f.value}Er.displayName="ReactiveTextNode";Object.defineProperties(Le.prototype,{constructor:{configurable:!0,value:er(Ot,null).constructor},type:{configurable:!0,value:Er},props:{configurable:!0,get:function(){var e=this;return{data:{get value(){return e.value}}}}},__b:{configurable:!0,value:1}});Bl("__b",function(e,t){if(hn(),jl=void 0,typeof t.type=="string"){var l,n=t.props;for(var o in n)if(o!=="children"){var s=n[o];if(s instanceof Le){if(!l)t.__np=l={};l[o]=s,n[o]=s.peek()}}}e(t)});Bl("__r",function(e,t){if(e(t),t.type!==Ot){hn();var l,n=t.__c;if(n){if(n.__$f&=-2,(l=n.__$u)===void 0)n.__$u=l=function(o,s){var f;return Jt(function(){f=this},{name:s}),f.c=o,f}(function(o){return function(){var s;if($f)(s=this.y)==null||s.call(this);o.__$f|=1,o.setState({})}}(n),typeof t.type=="function"?t.type.displayName||t.type.name:"")}jl=n,hn(l)}});Bl("__e",function(e,t,l,n){hn(),jl=void 0,e(t,l,n)});Bl("diffed",function(e,t){hn(),jl=void 0;var l;if(typeof t.type=="string"&&(l=t.__e)){var{__np:n,props:o}=t,s=l.U;if(s)for(var f in s){var c=s[f];if(!(c===void 0||n&&(f in n)))c.d(),s[f]=void 0}if(n){if(!s)s={},l.U=s;for(var _ in n){var h=s[_],d=n[_];if(h===void 0)h=Yf(l,_,d,o),s[_]=h;else h.o(d,o)}}}e(t)});function Yf(e,t,l,n){var o=t in e&&e.ownerSVGElement===void 0,s=Un(l);return{o:function(f,c){s.value=f,n=c},d:Jt(function(){this.N=Mr;var f=s.value.value;if(n[t]!==f)if(n[t]=f,o)e[t]=f;else if(f!=null&&(f!==!1||t[4]==="-"))e.setAttribute(t,f);else e.removeAttribute(t)})}}Bl("unmount",function(e,t){if(typeof t.type=="string"){var l=t.__e;if(l){var n=l.U;if(n){l.U=void 0;for(var o in n){var s=n[o];if(s)s.d()}}}var f=t.__np;if(f){var c=t.props;for(var _ in f)c[_]=f[_]}t.__np=void 0}else{var h=t.__c;if(h){h.__$f|=8;var d=h.__$u;if(d)h.__$u=void 0,d.d()}}e(t)});Bl("__h",function(e,t,l,n){if(n<3)t.__$f|=2;e(t,l,n)});zl.prototype.shouldComponentUpdate=function(e,t){if(this.__R)return!0;var l=this.__$u,n=l&&l.s!==void 0;for(var o in t)return!0;if(this.__f||typeof this.u=="boolean"&&this.u===!0){var s=2&this.__$f;if(!(n||s||4&this.__$f))return!0;if(1&this.__$f)return!0}else{if(!(n||4&this.__$f))return!0;if(3&this.__$f)return!0}for(var f in e)if(f!=="__source"&&e[f]!==this.props[f])return!0;for(var c in this.props)if(!(c in e))return!0;return!1};function qf(e,t){return _l(function(){return Un(e,t)},[])}function aa(e,t){var l=Wi(e);return l.current=e,jl.__$f|=4,_l(function(){return pn(function(){return l.current()},t)},[])}var Kf=typeof requestAnimationFrame>"u"?setTimeout:function(e){var t=function(){clearTimeout(l),cancelAnimationFrame(n),e()},l=setTimeout(t,35),n=requestAnimationFrame(t)},Jf=function(e){queueMicrotask(function(){queueMicrotask(e)})};function Zf(){Il(function(){var e;while(e=xr.shift())Bi.call(e)})}function Qf(){if(xr.push(this)===1)(le.requestAnimationFrame||Kf)(Zf)}function Xf(){Il(function(){var e;while(e=Tr.shift())Bi.call(e)})}function Mr(){if(Tr.push(this)===1)(le.requestAnimationFrame||Jf)(Xf)}function _a(e,t){var l=Wi(e);l.current=e;var n=jl;zi(function(){return Jt(function(){if(this.N=Qf,!(n&&8&n.__$f))return l.current()},t)},[])}function pa(e){var t=_l(function(){return e()},[]);return zi(function(){return t[Symbol.dispose]},[t]),t}var eu=Symbol.for("pv"),tu=0;function Ar(e,t,l,n,o,s){t||(t={});var f,c,_=t;if("ref"in _&&typeof e!="function")for(c in _={},t)c=="ref"?f=t[c]:_[c]=t[c];var h={type:e,props:_,key:l,ref:f,__k:null,__:null,__b:0,__e:null,__c:null,constructor:eu,__v:--tu,__i:-1,__u:0};return(o||s)&&(h.__source=o,h.__self=s),le.vnode&&le.vnode(h),h}var lu="u-hz",nu="u-vt",iu="u-title",ou="u-wrap",ru="u-under",su="u-over",fu="u-axis",ml="u-off",uu="u-select",cu="u-cursor-x",au="u-cursor-y",_u="u-cursor-pt",pu="u-legend",hu="u-live",du="u-inline",mu="u-series",gu="u-marker",Pr="u-label",vu="u-value";var Dr="#0000";var Ql=typeof window<"u",Ji=Ql?document:null,Yl=Ql?window:null,yu=Ql?navigator:null,se,jn;function Zi(){let e=devicePixelRatio;if(se!=e)se=e,jn&&Xi("change",jn,Zi),jn=matchMedia(\`(min-resolution: \${se-0.001}dppx) and (max-resolution: \${se+0.001}dppx)\`),gl("change",jn,Zi),Yl.dispatchEvent(new CustomEvent("dppxchange"))}function rt(e,t){if(t!=null){let l=e.classList;!l.contains(t)&&l.add(t)}}function Qi(e,t){let l=e.classList;l.contains(t)&&l.remove(t)}function ye(e,t,l){e.style[t]=l+"px"}function kt(e,t,l,n){let o=Ji.createElement(e);if(t!=null)rt(o,t);if(l!=null)l.insertBefore(o,n);return o}function dt(e,t){return kt("div",e,t)}var Cr=new WeakMap;function Lt(e,t,l,n,o){let s="translate("+t+"px,"+l+"px)",f=Cr.get(e);if(s!=f)if(e.style.transform=s,Cr.set(e,s),t<0||l<0||t>n||l>o)rt(e,ml);else Qi(e,ml)}var Lr=new WeakMap;function Hr(e,t,l){let n=t+l,o=Lr.get(e);if(n!=o)Lr.set(e,n),e.style.background=t,e.style.borderColor=l}var Fr=new WeakMap;function Nr(e,t,l,n){let o=t+""+l,s=Fr.get(e);if(o!=s)Fr.set(e,o),e.style.height=l+"px",e.style.width=t+"px",e.style.marginLeft=n?-t/2+"px":0,e.style.marginTop=n?-l/2+"px":0}var ro={passive:!0},wu={...ro,capture:!0};function gl(e,t,l,n){t.addEventListener(e,l,n?wu:ro)}function Xi(e,t,l,n){t.removeEventListener(e,l,ro)}Ql&&Zi();function bt(e,t,l,n){let o;l=l||0,n=n||t.length-1;let s=n<=2147483647;while(n-l>1)if(o=s?l+n>>1:st((l+n)/2),t[o]<e)l=o;else n=o;if(e-t[l]<=t[n]-e)return l;return n}function us(e){return(l,n,o)=>{let s=-1,f=-1;for(let c=n;c<=o;c++)if(e(l[c])){s=c;break}for(let c=o;c>=n;c--)if(e(l[c])){f=c;break}return[s,f]}}var cs=(e)=>e!=null,as=(e)=>e!=null&&e>0,Jn=us(cs),Su=us(as);function ku(e,t,l,n=0,o=!1){let s=o?Su:Jn,f=o?as:cs;[t,l]=s(e,t,l);let c=e[t],_=e[t];if(t>-1)if(n==1)c=e[t],_=e[l];else if(n==-1)c=e[l],_=e[t];else for(let h=t;h<=l;h++){let d=e[h];if(f(d)){if(d<c)c=d;else if(d>_)_=d}}return[c??_e,_??-_e]}function Zn(e,t,l,n){let o=Vr(e),s=Vr(t);if(e==t)if(o==-1)e*=l,t/=l;else e/=l,t*=l;let f=l==10?zt:_s,c=o==1?st:mt,_=s==1?mt:st,h=c(f(Fe(e))),d=_(f(Fe(t))),g=ql(l,h),y=ql(l,d);if(l==10){if(h<0)g=pe(g,-h);if(d<0)y=pe(y,-d)}if(n||l==2)e=g*o,t=y*s;else e=ms(e,g),t=Qn(t,y);return[e,t]}function so(e,t,l,n){let o=Zn(e,t,l,n);if(e==0)o[0]=0;if(t==0)o[1]=0;return o}var fo=0.1,Or={mode:3,pad:fo},gn={pad:0,soft:null,mode:0},bu={min:gn,max:gn};function qn(e,t,l,n){if(Xn(l))return Rr(e,t,l);return gn.pad=l,gn.soft=n?0:null,gn.mode=n?3:0,Rr(e,t,bu)}function oe(e,t){return e==null?t:e}function xu(e,t,l){t=oe(t,0),l=oe(l,e.length-1);while(t<=l){if(e[t]!=null)return!0;t++}return!1}function Rr(e,t,l){let{min:n,max:o}=l,s=oe(n.pad,0),f=oe(o.pad,0),c=oe(n.hard,-_e),_=oe(o.hard,_e),h=oe(n.soft,_e),d=oe(o.soft,-_e),g=oe(n.mode,0),y=oe(o.mode,0),m=t-e,x=zt(m),A=Je(Fe(e),Fe(t)),M=zt(A),C=Fe(M-x);if(m<0.000000000000000000000001||C>10){if(m=0,e==0||t==0){if(m=0.000000000000000000000001,g==2&&h!=_e)s=0;if(y==2&&d!=-_e)f=0}}let w=m||A||1000,P=zt(w),k=ql(10,st(P)),q=w*(m==0?e==0?0.1:1:s),N=pe(ms(e-q,k/10),24),K=e>=h&&(g==1||g==3&&N<=h||g==2&&N>=h)?h:_e,U=Je(c,N<K&&e>=K?K:xt(K,N)),Z=w*(m==0?t==0?0.1:1:f),I=pe(Qn(t+Z,k/10),24),E=t<=d&&(y==1||y==3&&I>=d||y==2&&I<=d)?d:-_e,G=xt(_,I>E&&t<=E?E:Je(E,I));if(U==G&&U==0)G=100;return[U,G]}var Tu=new Intl.NumberFormat(Ql?yu.language:"en-US"),uo=(e)=>Tu.format(e),ft=Math,{PI:Yn,abs:Fe,floor:st,round:He,ceil:mt,min:xt,max:Je,pow:ql,sign:Vr,log10:zt,log2:_s}=ft,Eu=(e,t=1)=>ft.sinh(e)*t,$i=(e,t=1)=>ft.asinh(e/t),_e=1/0;function zr(e){return(zt((e^e>>31)-(e>>31))|0)+1}function eo(e,t,l){return xt(Je(e,t),l)}function ps(e){return typeof e=="function"}function ee(e){return ps(e)?e:()=>e}var Mu=()=>{},hs=(e)=>e,ds=(e,t)=>t,Au=(e)=>null,Wr=(e)=>!0,Ir=(e,t)=>e==t,Pu=/\\.\\d*?(?=9{6,}|0{6,})/gm,vl=(e)=>{if(vs(e)||Qt.has(e))return e;let t=\`\${e}\`,l=t.match(Pu);if(l==null)return e;let n=l[0].length-1;if(t.indexOf("e-")!=-1){let[o,s]=t.split("e");return+\`\${vl(o)}e\${s}\`}return pe(e,n)};function hl(e,t){return vl(pe(vl(e/t))*t)}function Qn(e,t){return vl(mt(vl(e/t))*t)}function ms(e,t){return vl(st(vl(e/t))*t)}function pe(e,t=0){if(vs(e))return e;let l=10**t,n=e*l*(1+Number.EPSILON);return He(n)/l}var Qt=new Map;function gs(e){return((""+e).split(".")[1]||"").length}function yn(e,t,l,n){let o=[],s=n.map(gs);for(let f=t;f<l;f++){let c=Fe(f),_=pe(ql(e,f),c);for(let h=0;h<n.length;h++){let d=e==10?+\`\${n[h]}e\${f}\`:n[h]*_,g=(f>=0?0:c)+(f>=s[h]?0:s[h]),y=e==10?d:pe(d,g);o.push(y),Qt.set(y,g)}}return o}var vn={},co=[],Kl=[null,null],Zt=Array.isArray,vs=Number.isInteger,Du=(e)=>e===void 0;function Ur(e){return typeof e=="string"}function Xn(e){let t=!1;if(e!=null){let l=e.constructor;t=l==null||l==Object}return t}function Cu(e){return e!=null&&typeof e=="object"}var Lu=Object.getPrototypeOf(Uint8Array),ys="__proto__";function Jl(e,t=Xn){let l;if(Zt(e)){let n=e.find((o)=>o!=null);if(Zt(n)||t(n)){l=Array(e.length);for(let o=0;o<e.length;o++)l[o]=Jl(e[o],t)}else l=e.slice()}else if(e instanceof Lu)l=e.slice();else if(t(e)){l={};for(let n in e)if(n!=ys)l[n]=Jl(e[n],t)}else l=e;return l}function Pe(e){let t=arguments;for(let l=1;l<t.length;l++){let n=t[l];for(let o in n)if(o!=ys)if(Xn(e[o]))Pe(e[o],Jl(n[o]));else e[o]=Jl(n[o])}return e}var Hu=0,Fu=1,Nu=2;function Ou(e,t,l){for(let n=0,o,s=-1;n<t.length;n++){let f=t[n];if(f>s){o=f-1;while(o>=0&&e[o]==null)e[o--]=null;o=f+1;while(o<l&&e[o]==null)e[s=o++]=null}}}function Ru(e,t){if(Wu(e)){let f=e[0].slice();for(let c=1;c<e.length;c++)f.push(...e[c].slice(1));if(!Iu(f[0]))f=zu(f);return f}let l=new Set;for(let f=0;f<e.length;f++){let _=e[f][0],h=_.length;for(let d=0;d<h;d++)l.add(_[d])}let n=[Array.from(l).sort((f,c)=>f-c)],o=n[0].length,s=new Map;for(let f=0;f<o;f++)s.set(n[0][f],f);for(let f=0;f<e.length;f++){let c=e[f],_=c[0];for(let h=1;h<c.length;h++){let d=c[h],g=Array(o).fill(void 0),y=t?t[f][h]:Fu,m=[];for(let x=0;x<d.length;x++){let A=d[x],M=s.get(_[x]);if(A===null){if(y!=Hu){if(g[M]=A,y==Nu)m.push(M)}}else g[M]=A}Ou(g,m,o),n.push(g)}}return n}var Vu=typeof queueMicrotask>"u"?(e)=>Promise.resolve().then(e):queueMicrotask;function zu(e){let t=e[0],l=t.length,n=Array(l);for(let s=0;s<n.length;s++)n[s]=s;n.sort((s,f)=>t[s]-t[f]);let o=[];for(let s=0;s<e.length;s++){let f=e[s],c=Array(l);for(let _=0;_<l;_++)c[_]=f[n[_]];o.push(c)}return o}function Wu(e){let t=e[0][0],l=t.length;for(let n=1;n<e.length;n++){let o=e[n][0];if(o.length!=l)return!1;if(o!=t){for(let s=0;s<l;s++)if(o[s]!=t[s])return!1}}return!0}function Iu(e,t=100){let l=e.length;if(l<=1)return!0;let n=0,o=l-1;while(n<=o&&e[n]==null)n++;while(o>=n&&e[o]==null)o--;if(o<=n)return!0;let s=Je(1,st((o-n+1)/t));for(let f=e[n],c=n+s;c<=o;c+=s){let _=e[c];if(_!=null){if(_<=f)return!1;f=_}}return!0}var ws=["January","February","March","April","May","June","July","August","September","October","November","December"],Ss=["Sunday","Monday","Tuesday","Wednesday","Thursday","Friday","Saturday"];function ks(e){return e.slice(0,3)}var Uu=Ss.map(ks),Gu=ws.map(ks),ju={MMMM:ws,MMM:Gu,WWWW:Ss,WWW:Uu};function dn(e){return(e<10?"0":"")+e}function Bu(e){return(e<10?"00":e<100?"0":"")+e}var $u={YYYY:(e)=>e.getFullYear(),YY:(e)=>(e.getFullYear()+"").slice(2),MMMM:(e,t)=>t.MMMM[e.getMonth()],MMM:(e,t)=>t.MMM[e.getMonth()],MM:(e)=>dn(e.getMonth()+1),M:(e)=>e.getMonth()+1,DD:(e)=>dn(e.getDate()),D:(e)=>e.getDate(),WWWW:(e,t)=>t.WWWW[e.getDay()],WWW:(e,t)=>t.WWW[e.getDay()],HH:(e)=>dn(e.getHours()),H:(e)=>e.getHours(),h:(e)=>{let t=e.getHours();return t==0?12:t>12?t-12:t},AA:(e)=>e.getHours()>=12?"PM":"AM",aa:(e)=>e.getHours()>=12?"pm":"am",a:(e)=>e.getHours()>=12?"p":"a",mm:(e)=>dn(e.getMinutes()),m:(e)=>e.getMinutes(),ss:(e)=>dn(e.getSeconds()),s:(e)=>e.getSeconds(),fff:(e)=>Bu(e.getMilliseconds())};function ao(e,t){t=t||ju;let l=[],n=/\\{([a-z]+)\\}|[^{]+/gi,o;while(o=n.exec(e))l.push(o[0][0]=="{"?$u[o[1]]:o[0]);return(s)=>{let f="";for(let c=0;c<l.length;c++)f+=typeof l[c]=="string"?l[c]:l[c](s,t);return f}}var Yu=new Intl.DateTimeFormat().resolvedOptions().timeZone;function qu(e,t){let l;if(t=="UTC"||t=="Etc/UTC")l=new Date(+e+e.getTimezoneOffset()*60000);else if(t==Yu)l=e;else l=new Date(e.toLocaleString("en-US",{timeZone:t})),l.setMilliseconds(e.getMilliseconds());return l}var bs=(e)=>e%1==0,Kn=[1,2,2.5,5],Ku=yn(10,-32,0,Kn),xs=yn(10,0,32,Kn),Ju=xs.filter(bs),dl=Ku.concat(xs),_o=\`
\`,Ts="{YYYY}",Gr=_o+Ts,Es="{M}/{D}",mn=_o+Es,Bn=mn+"/{YY}",Ms="{aa}",Zu="{h}:{mm}",$l=Zu+Ms,jr=_o+$l,Br=":{ss}",ue=null;function As(e){let t=e*1000,l=t*60,n=l*60,o=n*24,s=o*30,f=o*365,_=(e==1?yn(10,0,3,Kn).filter(bs):yn(10,-3,0,Kn)).concat([t,t*5,t*10,t*15,t*30,l,l*5,l*10,l*15,l*30,n,n*2,n*3,n*4,n*6,n*8,n*12,o,o*2,o*3,o*4,o*5,o*6,o*7,o*8,o*9,o*10,o*15,s,s*2,s*3,s*4,s*6,f,f*2,f*5,f*10,f*25,f*50,f*100]),h=[[f,Ts,ue,ue,ue,ue,ue,ue,1],[o*28,"{MMM}",Gr,ue,ue,ue,ue,ue,1],[o,Es,Gr,ue,ue,ue,ue,ue,1],[n,"{h}"+Ms,Bn,ue,mn,ue,ue,ue,1],[l,$l,Bn,ue,mn,ue,ue,ue,1],[t,Br,Bn+" "+$l,ue,mn+" "+$l,ue,jr,ue,1],[e,Br+".{fff}",Bn+" "+$l,ue,mn+" "+$l,ue,jr,ue,1]];function d(g){return(y,m,x,A,M,C)=>{let w=[],P=M>=f,k=M>=s&&M<f,q=g(x),N=pe(q*e,3),K=Yi(q.getFullYear(),P?0:q.getMonth(),k||P?1:q.getDate()),U=pe(K*e,3);if(k||P){let Z=k?M/s:0,I=P?M/f:0,E=N==U?N:pe(Yi(K.getFullYear()+I,K.getMonth()+Z,1)*e,3),G=new Date(He(E/e)),L=G.getFullYear(),B=G.getMonth();for(let W=0;E<=A;W++){let te=Yi(L+I*W,B+Z*W,1),z=te-g(pe(te*e,3));if(E=pe((+te+z)*e,3),E<=A)w.push(E)}}else{let Z=M>=o?o:M,I=st(x)-st(N),E=U+I+Qn(N-U,Z);w.push(E);let G=g(E),L=G.getHours()+G.getMinutes()/l+G.getSeconds()/n,B=M/n,W=y.axes[m]._space,te=C/W;while(!0){if(E=pe(E+M,e==1?0:3),E>A)break;if(B>1){let z=st(pe(L+B,6))%24,ne=g(E).getHours()-z;if(ne>1)ne=-1;E-=ne*n,L=(L+B)%24;let ce=w[w.length-1];if(pe((E-ce)/M,3)*te>=0.7)w.push(E)}else w.push(E)}}return w}}return[_,h,d]}var[Qu,Xu,ec]=As(1),[tc,lc,nc]=As(0.001);yn(2,-53,53,[1]);function $r(e,t){return e.map((l)=>l.map((n,o)=>o==0||o==8||n==null?n:t(o==1||l[8]==0?n:l[1]+n)))}function Yr(e,t){return(l,n,o,s,f)=>{let c=t.find((x)=>f>=x[0])||t[t.length-1],_,h,d,g,y,m;return n.map((x)=>{let A=e(x),M=A.getFullYear(),C=A.getMonth(),w=A.getDate(),P=A.getHours(),k=A.getMinutes(),q=A.getSeconds(),N=M!=_&&c[2]||C!=h&&c[3]||w!=d&&c[4]||P!=g&&c[5]||k!=y&&c[6]||q!=m&&c[7]||c[1];return _=M,h=C,d=w,g=P,y=k,m=q,N(A)})}}function ic(e,t){let l=ao(t);return(n,o,s,f,c)=>o.map((_)=>l(e(_)))}function Yi(e,t,l){return new Date(e,t,l)}function qr(e,t){return t(e)}var oc="{YYYY}-{MM}-{DD} {h}:{mm}{aa}";function Kr(e,t){return(l,n,o,s)=>s==null?"--":t(e(n))}function rc(e,t){let l=e.series[t];return l.width?l.stroke(e,t):l.points.width?l.points.stroke(e,t):null}function sc(e,t){return e.series[t].fill(e,t)}var fc={show:!0,live:!0,isolate:!1,mount:Mu,markers:{show:!0,width:2,stroke:rc,fill:sc,dash:"solid"},idx:null,idxs:null,values:[]};function uc(e,t){let l=e.cursor.points,n=dt(),o=l.size(e,t);ye(n,"width",o),ye(n,"height",o);let s=o/-2;ye(n,"marginLeft",s),ye(n,"marginTop",s);let f=l.width(e,t,o);return f&&ye(n,"borderWidth",f),n}function cc(e,t){let l=e.series[t].points;return l._fill||l._stroke}function ac(e,t){let l=e.series[t].points;return l._stroke||l._fill}function _c(e,t){return e.series[t].points.size}var qi=[0,0];function pc(e,t,l){return qi[0]=t,qi[1]=l,qi}function $n(e,t,l,n=!0){return(o)=>{o.button==0&&(!n||o.target==t)&&l(o)}}function Ki(e,t,l,n=!0){return(o)=>{(!n||o.target==t)&&l(o)}}var hc={show:!0,x:!0,y:!0,lock:!1,move:pc,points:{one:!1,show:uc,size:_c,width:0,stroke:ac,fill:cc},bind:{mousedown:$n,mouseup:$n,click:$n,dblclick:$n,mousemove:Ki,mouseleave:Ki,mouseenter:Ki},drag:{setScale:!0,x:!0,y:!1,dist:0,uni:null,click:(e,t)=>{t.stopPropagation(),t.stopImmediatePropagation()},_x:!1,_y:!1},focus:{dist:(e,t,l,n,o)=>n-o,prox:-1,bias:0},hover:{skip:[void 0],prox:null,bias:0},left:-10,top:-10,idx:null,dataIdx:null,idxs:null,event:null},Ps={show:!0,stroke:"rgba(0,0,0,0.07)",width:2},po=Pe({},Ps,{filter:ds}),Ds=Pe({},po,{size:10}),Cs=Pe({},Ps,{show:!1}),ho='12px system-ui, -apple-system, "Segoe UI", Roboto, "Helvetica Neue", Arial, "Noto Sans", sans-serif, "Apple Color Emoji", "Segoe UI Emoji", "Segoe UI Symbol", "Noto Color Emoji"',Ls="bold "+ho,Hs=1.5,Jr={show:!0,scale:"x",stroke:"#000",space:50,gap:5,alignTo:1,size:50,labelGap:0,labelSize:30,labelFont:Ls,side:2,grid:po,ticks:Ds,border:Cs,font:ho,lineGap:Hs,rotate:0},dc="Value",mc="Time",Zr={show:!0,scale:"x",auto:!1,sorted:1,min:_e,max:-_e,idxs:[]};function gc(e,t,l,n,o){return t.map((s)=>s==null?"":uo(s))}function vc(e,t,l,n,o,s,f){let c=[],_=Qt.get(o)||0;l=f?l:pe(Qn(l,o),_);for(let h=l;h<=n;h=pe(h+o,_))c.push(Object.is(h,-0)?0:h);return c}function to(e,t,l,n,o,s,f){let c=[],_=e.scales[e.axes[t].scale].log,h=_==10?zt:_s,d=st(h(l));if(o=ql(_,d),_==10)o=dl[bt(o,dl)];let g=l,y=o*_;if(_==10)y=dl[bt(y,dl)];do{if(c.push(g),g=g+o,_==10&&!Qt.has(g))g=pe(g,Qt.get(o));if(g>=y){if(o=g,y=o*_,_==10)y=dl[bt(y,dl)]}}while(g<=n);return c}function yc(e,t,l,n,o,s,f){let _=e.scales[e.axes[t].scale].asinh,h=n>_?to(e,t,Je(_,l),n,o):[_],d=n>=0&&l<=0?[0]:[];return(l<-_?to(e,t,Je(_,-n),-l,o):[_]).reverse().map((y)=>-y).concat(d,h)}var Fs=/./,wc=/[12357]/,Sc=/[125]/,Qr=/1/,lo=(e,t,l,n)=>e.map((o,s)=>t==4&&o==0||s%n==0&&l.test(o.toExponential()[o<0?1:0])?o:null);function kc(e,t,l,n,o){let s=e.axes[l],f=s.scale,c=e.scales[f],_=e.valToPos,h=s._space,d=_(10,f),g=_(9,f)-d>=h?Fs:_(7,f)-d>=h?wc:_(5,f)-d>=h?Sc:Qr;if(g==Qr){let y=Fe(_(1,f)-d);if(y<h)return lo(t.slice().reverse(),c.distr,g,mt(h/y)).reverse()}return lo(t,c.distr,g,1)}function bc(e,t,l,n,o){let s=e.axes[l],{scale:f,_space:c}=s,_=e.valToPos,h=Fe(_(1,f)-_(2,f));if(h<c)return lo(t.slice().reverse(),3,Fs,mt(c/h)).reverse();return t}function xc(e,t,l,n){return n==null?"--":t==null?"":uo(t)}var Xr={show:!0,scale:"y",stroke:"#000",space:30,gap:5,alignTo:1,size:50,labelGap:0,labelSize:30,labelFont:Ls,side:3,grid:po,ticks:Ds,border:Cs,font:ho,lineGap:Hs,rotate:0};function Tc(e,t){let l=3+(e||1)*2;return pe(l*t,3)}function Ec(e,t){let{scale:l,idxs:n}=e.series[0],o=e._data[0],s=e.valToPos(o[n[0]],l,!0),f=e.valToPos(o[n[1]],l,!0),c=Fe(f-s),_=e.series[t],h=c/(_.points.space*se);return n[1]-n[0]<=h}var es={scale:null,auto:!0,sorted:0,min:_e,max:-_e},Ns=(e,t,l,n,o)=>o,ts={show:!0,auto:!0,sorted:0,gaps:Ns,alpha:1,facets:[Pe({},es,{scale:"x"}),Pe({},es,{scale:"y"})]},ls={scale:"y",auto:!0,sorted:0,show:!0,spanGaps:!1,gaps:Ns,alpha:1,points:{show:Ec,filter:null},values:null,min:_e,max:-_e,idxs:[],path:null,clip:null};function Mc(e,t,l,n,o){return l/10}var Os={time:!0,auto:!0,distr:1,log:10,asinh:1,min:null,max:null,dir:1,ori:0},Ac=Pe({},Os,{time:!1,ori:1}),ns={};function Rs(e,t){let l=ns[e];if(!l){if(l={key:e,plots:[],sub(n){l.plots.push(n)},unsub(n){l.plots=l.plots.filter((o)=>o!=n)},pub(n,o,s,f,c,_,h){for(let d=0;d<l.plots.length;d++)l.plots[d]!=o&&l.plots[d].pub(n,o,s,f,c,_,h)}},e!=null)ns[e]=l}return l}var Zl=1,no=2;function yl(e,t,l){let n=e.mode,o=e.series[t],s=n==2?e._data[t]:e._data,{scales:f,bbox:c}=e,_=s[0],h=n==2?s[1]:s[t],d=n==2?f[o.facets[0].scale]:f[e.series[0].scale],g=n==2?f[o.facets[1].scale]:f[o.scale],{left:y,top:m,width:x,height:A}=c,{valToPosH:M,valToPosV:C}=e;return d.ori==0?l(o,_,h,d,g,M,C,y,m,x,A,ti,Xl,ni,zs,Is):l(o,_,h,d,g,C,M,m,y,A,x,li,en,vo,Ws,Us)}function mo(e,t){let l=0,n=0,o=oe(e.bands,co);for(let s=0;s<o.length;s++){let f=o[s];if(f.series[0]==t)l=f.dir;else if(f.series[1]==t)if(f.dir==1)n|=1;else n|=2}return[l,n==1?-1:n==2?1:n==3?2:0]}function Pc(e,t,l,n,o){let s=e.mode,f=e.series[t],c=s==2?f.facets[1].scale:f.scale,_=e.scales[c];return o==-1?_.min:o==1?_.max:_.distr==3?_.dir==1?_.min:_.max:0}function Wt(e,t,l,n,o,s){return yl(e,t,(f,c,_,h,d,g,y,m,x,A,M)=>{let C=f.pxRound,w=h.dir*(h.ori==0?1:-1),P=h.ori==0?Xl:en,k,q;if(w==1)k=l,q=n;else k=n,q=l;let N=C(g(c[k],h,A,m)),K=C(y(_[k],d,M,x)),U=C(g(c[q],h,A,m)),Z=C(y(s==1?d.max:d.min,d,M,x)),I=new Path2D(o);return P(I,U,Z),P(I,N,Z),P(I,N,K),I})}function ei(e,t,l,n,o,s){let f=null;if(e.length>0){f=new Path2D;let c=t==0?ni:vo,_=l;for(let g=0;g<e.length;g++){let y=e[g];if(y[1]>y[0]){let m=y[0]-_;m>0&&c(f,_,n,m,n+s),_=y[1]}}let h=l+o-_,d=10;h>0&&c(f,_,n-d/2,h,n+s+d)}return f}function Dc(e,t,l){let n=e[e.length-1];if(n&&n[0]==t)n[1]=l;else e.push([t,l])}function go(e,t,l,n,o,s,f){let c=[],_=e.length;for(let h=o==1?l:n;h>=l&&h<=n;h+=o)if(t[h]===null){let g=h,y=h;if(o==1)while(++h<=n&&t[h]===null)y=h;else while(--h>=l&&t[h]===null)y=h;let m=s(e[g]),x=y==g?m:s(e[y]),A=g-o;m=f<=0&&A>=0&&A<_?s(e[A]):m;let C=y+o;if(x=f>=0&&C>=0&&C<_?s(e[C]):x,x>=m)c.push([m,x])}return c}function is(e){return e==0?hs:e==1?He:(t)=>hl(t,e)}function Vs(e){let t=e==0?ti:li,l=e==0?(o,s,f,c,_,h)=>{o.arcTo(s,f,c,_,h)}:(o,s,f,c,_,h)=>{o.arcTo(f,s,_,c,h)},n=e==0?(o,s,f,c,_)=>{o.rect(s,f,c,_)}:(o,s,f,c,_)=>{o.rect(f,s,_,c)};return(o,s,f,c,_,h=0,d=0)=>{if(h==0&&d==0)n(o,s,f,c,_);else h=xt(h,c/2,_/2),d=xt(d,c/2,_/2),t(o,s+h,f),l(o,s+c,f,s+c,f+_,h),l(o,s+c,f+_,s,f+_,d),l(o,s,f+_,s,f,d),l(o,s,f,s+c,f,h),o.closePath()}}var ti=(e,t,l)=>{e.moveTo(t,l)},li=(e,t,l)=>{e.moveTo(l,t)},Xl=(e,t,l)=>{e.lineTo(t,l)},en=(e,t,l)=>{e.lineTo(l,t)},ni=Vs(0),vo=Vs(1),zs=(e,t,l,n,o,s)=>{e.arc(t,l,n,o,s)},Ws=(e,t,l,n,o,s)=>{e.arc(l,t,n,o,s)},Is=(e,t,l,n,o,s,f)=>{e.bezierCurveTo(t,l,n,o,s,f)},Us=(e,t,l,n,o,s,f)=>{e.bezierCurveTo(l,t,o,n,f,s)};function Gs(e){return(t,l,n,o,s)=>yl(t,l,(f,c,_,h,d,g,y,m,x,A,M)=>{let{pxRound:C,points:w}=f,P,k;if(h.ori==0)P=ti,k=zs;else P=li,k=Ws;let q=pe(w.width*se,3),N=(w.size-w.width)/2*se,K=pe(N*2,3),U=new Path2D,Z=new Path2D,{left:I,top:E,width:G,height:L}=t.bbox;ni(Z,I-K,E-K,G+K*2,L+K*2);let B=(W)=>{if(_[W]!=null){let te=C(g(c[W],h,A,m)),z=C(y(_[W],d,M,x));P(U,te+N,z),k(U,te,z,N,0,Yn*2)}};if(s)s.forEach(B);else for(let W=n;W<=o;W++)B(W);return{stroke:q>0?U:null,fill:U,clip:Z,flags:Zl|no}})}function js(e){return(t,l,n,o,s,f)=>{if(n!=o){if(s!=n&&f!=n)e(t,l,n);if(s!=o&&f!=o)e(t,l,o);e(t,l,f)}}}var Cc=js(Xl),Lc=js(en);function Bs(e){let t=oe(e?.alignGaps,0);return(l,n,o,s)=>yl(l,n,(f,c,_,h,d,g,y,m,x,A,M)=>{[o,s]=Jn(_,o,s);let C=f.pxRound,w=(L)=>C(g(L,h,A,m)),P=(L)=>C(y(L,d,M,x)),k,q;if(h.ori==0)k=Xl,q=Cc;else k=en,q=Lc;let N=h.dir*(h.ori==0?1:-1),K={stroke:new Path2D,fill:null,clip:null,band:null,gaps:null,flags:Zl},U=K.stroke,Z=!1;if(s-o>=A*4){let L=(R)=>l.posToVal(R,h.key,!0),B=null,W=null,te,z,Ze,we=w(c[N==1?o:s]),ne=w(c[o]),ce=w(c[s]),Q=L(N==1?ne+1:ce-1);for(let R=N==1?o:s;R>=o&&R<=s;R+=N){let De=c[R],Se=(N==1?De<Q:De>Q)?we:w(De),fe=_[R];if(Se==we){if(fe!=null){if(z=fe,B==null)k(U,Se,P(z)),te=B=W=z;else if(z<B)B=z;else if(z>W)W=z}else if(fe===null)Z=!0}else{if(B!=null)q(U,we,P(B),P(W),P(te),P(z));if(fe!=null)z=fe,k(U,Se,P(z)),B=W=te=z;else if(B=W=null,fe===null)Z=!0;we=Se,Q=L(we+N)}}if(B!=null&&B!=W&&Ze!=we)q(U,we,P(B),P(W),P(te),P(z))}else for(let L=N==1?o:s;L>=o&&L<=s;L+=N){let B=_[L];if(B===null)Z=!0;else if(B!=null)k(U,w(c[L]),P(B))}let[E,G]=mo(l,n);if(f.fill!=null||E!=0){let L=K.fill=new Path2D(U),B=f.fillTo(l,n,f.min,f.max,E),W=P(B),te=w(c[o]),z=w(c[s]);if(N==-1)[z,te]=[te,z];k(L,z,W),k(L,te,W)}if(!f.spanGaps){let L=[];Z&&L.push(...go(c,_,o,s,N,w,t)),K.gaps=L=f.gaps(l,n,o,s,L),K.clip=ei(L,h.ori,m,x,A,M)}if(G!=0)K.band=G==2?[Wt(l,n,o,s,U,-1),Wt(l,n,o,s,U,1)]:Wt(l,n,o,s,U,G);return K})}function Hc(e){let t=oe(e.align,1),l=oe(e.ascDesc,!1),n=oe(e.alignGaps,0),o=oe(e.extend,!1);return(s,f,c,_)=>yl(s,f,(h,d,g,y,m,x,A,M,C,w,P)=>{[c,_]=Jn(g,c,_);let k=h.pxRound,{left:q,width:N}=s.bbox,K=(ne)=>k(x(ne,y,w,M)),U=(ne)=>k(A(ne,m,P,C)),Z=y.ori==0?Xl:en,I={stroke:new Path2D,fill:null,clip:null,band:null,gaps:null,flags:Zl},E=I.stroke,G=y.dir*(y.ori==0?1:-1),L=U(g[G==1?c:_]),B=K(d[G==1?c:_]),W=B,te=B;if(o&&t==-1)te=q,Z(E,te,L);Z(E,B,L);for(let ne=G==1?c:_;ne>=c&&ne<=_;ne+=G){let ce=g[ne];if(ce==null)continue;let Q=K(d[ne]),R=U(ce);if(t==1)Z(E,Q,L);else Z(E,W,R);Z(E,Q,R),L=R,W=Q}let z=W;if(o&&t==1)z=q+N,Z(E,z,L);let[Ze,we]=mo(s,f);if(h.fill!=null||Ze!=0){let ne=I.fill=new Path2D(E),ce=h.fillTo(s,f,h.min,h.max,Ze),Q=U(ce);Z(ne,z,Q),Z(ne,te,Q)}if(!h.spanGaps){let ne=[];ne.push(...go(d,g,c,_,G,K,n));let ce=h.width*se/2,Q=l||t==1?ce:-ce,R=l||t==-1?-ce:ce;ne.forEach((De)=>{De[0]+=Q,De[1]+=R}),I.gaps=ne=h.gaps(s,f,c,_,ne),I.clip=ei(ne,y.ori,M,C,w,P)}if(we!=0)I.band=we==2?[Wt(s,f,c,_,E,-1),Wt(s,f,c,_,E,1)]:Wt(s,f,c,_,E,we);return I})}function os(e,t,l,n,o,s,f=_e){if(e.length>1){let c=null;for(let _=0,h=1/0;_<e.length;_++)if(t[_]!==void 0){if(c!=null){let d=Fe(e[_]-e[c]);if(d<h)h=d,f=Fe(l(e[_],n,o,s)-l(e[c],n,o,s))}c=_}}return f}function Fc(e){e=e||vn;let t=oe(e.size,[0.6,_e,1]),l=e.align||0,n=e.gap||0,o=e.radius;o=o==null?[0,0]:typeof o=="number"?[o,0]:o;let s=ee(o),f=1-t[0],c=oe(t[1],_e),_=oe(t[2],1),h=oe(e.disp,vn),d=oe(e.each,(m)=>{}),{fill:g,stroke:y}=h;return(m,x,A,M)=>yl(m,x,(C,w,P,k,q,N,K,U,Z,I,E)=>{let G=C.pxRound,L=l,B=n*se,W=c*se,te=_*se,z,Ze;if(k.ori==0)[z,Ze]=s(m,x);else[Ze,z]=s(m,x);let we=k.dir*(k.ori==0?1:-1),ne=k.ori==0?ni:vo,ce=k.ori==0?d:(F,he,Ce,bl,tl,Et,ll)=>{d(F,he,Ce,tl,bl,ll,Et)},Q=oe(m.bands,co).find((F)=>F.series[0]==x),R=Q!=null?Q.dir:0,De=C.fillTo(m,x,C.min,C.max,R),Be=G(K(De,q,E,Z)),Se,fe,gt,et=I,xe=G(C.width*se),Tt=!1,Ht=null,ut=null,It=null,wl=null;if(g!=null&&(xe==0||y!=null)){if(Tt=!0,Ht=g.values(m,x,A,M),ut=new Map,new Set(Ht).forEach((F)=>{if(F!=null)ut.set(F,new Path2D)}),xe>0)It=y.values(m,x,A,M),wl=new Map,new Set(It).forEach((F)=>{if(F!=null)wl.set(F,new Path2D)})}let{x0:Sl,size:tn}=h;if(Sl!=null&&tn!=null){if(L=1,w=Sl.values(m,x,A,M),Sl.unit==2)w=w.map((Ce)=>m.posToVal(U+Ce*I,k.key,!0));let F=tn.values(m,x,A,M);if(tn.unit==2)fe=F[0]*I;else fe=N(F[0],k,I,U)-N(0,k,I,U);et=os(w,P,N,k,I,U,et),gt=et-fe+B}else et=os(w,P,N,k,I,U,et),gt=et*f+B,fe=et-gt;if(gt<1)gt=0;if(xe>=fe/2)xe=0;if(gt<5)G=hs;let wn=gt>0,Xt=et-gt-(wn?xe:0);fe=G(eo(Xt,te,W)),Se=(L==0?fe/2:L==we?0:fe)-L*we*((L==0?B/2:0)+(wn?xe/2:0));let $e={stroke:null,fill:null,clip:null,band:null,gaps:null,flags:0},kl=Tt?null:new Path2D,Ft=null;if(Q!=null)Ft=m.data[Q.series[1]];else{let{y0:F,y1:he}=h;if(F!=null&&he!=null)P=he.values(m,x,A,M),Ft=F.values(m,x,A,M)}let el=z*fe,J=Ze*fe;for(let F=we==1?A:M;F>=A&&F<=M;F+=we){let he=P[F];if(he==null)continue;if(Ft!=null){let Qe=Ft[F]??0;if(he-Qe==0)continue;Be=K(Qe,q,E,Z)}let Ce=k.distr!=2||h!=null?w[F]:F,bl=N(Ce,k,I,U),tl=K(oe(he,De),q,E,Z),Et=G(bl-Se),ll=G(Je(tl,Be)),tt=G(xt(tl,Be)),ct=ll-tt;if(he!=null){let Qe=he<0?J:el,vt=he<0?el:J;if(Tt){if(xe>0&&It[F]!=null)ne(wl.get(It[F]),Et,tt+st(xe/2),fe,Je(0,ct-xe),Qe,vt);if(Ht[F]!=null)ne(ut.get(Ht[F]),Et,tt+st(xe/2),fe,Je(0,ct-xe),Qe,vt)}else ne(kl,Et,tt+st(xe/2),fe,Je(0,ct-xe),Qe,vt);ce(m,x,F,Et-xe/2,tt,fe+xe,ct)}}if(xe>0)$e.stroke=Tt?wl:kl;else if(!Tt)$e._fill=C.width==0?C._fill:C._stroke??C._fill,$e.width=0;return $e.fill=Tt?ut:kl,$e})}function Nc(e,t){let l=oe(t?.alignGaps,0);return(n,o,s,f)=>yl(n,o,(c,_,h,d,g,y,m,x,A,M,C)=>{[s,f]=Jn(h,s,f);let w=c.pxRound,P=(z)=>w(y(z,d,M,x)),k=(z)=>w(m(z,g,C,A)),q,N,K;if(d.ori==0)q=ti,K=Xl,N=Is;else q=li,K=en,N=Us;let U=d.dir*(d.ori==0?1:-1),Z=P(_[U==1?s:f]),I=Z,E=[],G=[];for(let z=U==1?s:f;z>=s&&z<=f;z+=U)if(h[z]!=null){let we=_[z],ne=P(we);E.push(I=ne),G.push(k(h[z]))}let L={stroke:e(E,G,q,K,N,w),fill:null,clip:null,band:null,gaps:null,flags:Zl},B=L.stroke,[W,te]=mo(n,o);if(c.fill!=null||W!=0){let z=L.fill=new Path2D(B),Ze=c.fillTo(n,o,c.min,c.max,W),we=k(Ze);K(z,I,we),K(z,Z,we)}if(!c.spanGaps){let z=[];z.push(...go(_,h,s,f,U,P,l)),L.gaps=z=c.gaps(n,o,s,f,z),L.clip=ei(z,d.ori,x,A,M,C)}if(te!=0)L.band=te==2?[Wt(n,o,s,f,B,-1),Wt(n,o,s,f,B,1)]:Wt(n,o,s,f,B,te);return L})}function Oc(e){return Nc(Rc,e)}function Rc(e,t,l,n,o,s){let f=e.length;if(f<2)return null;let c=new Path2D;if(l(c,e[0],t[0]),f==2)n(c,e[1],t[1]);else{let _=Array(f),h=Array(f-1),d=Array(f-1),g=Array(f-1);for(let y=0;y<f-1;y++)d[y]=t[y+1]-t[y],g[y]=e[y+1]-e[y],h[y]=d[y]/g[y];_[0]=h[0];for(let y=1;y<f-1;y++)if(h[y]===0||h[y-1]===0||h[y-1]>0!==h[y]>0)_[y]=0;else if(_[y]=3*(g[y-1]+g[y])/((2*g[y]+g[y-1])/h[y-1]+(g[y]+2*g[y-1])/h[y]),!isFinite(_[y]))_[y]=0;_[f-1]=h[f-2];for(let y=0;y<f-1;y++)o(c,e[y]+g[y]/3,t[y]+_[y]*g[y]/3,e[y+1]-g[y]/3,t[y+1]-_[y+1]*g[y]/3,e[y+1],t[y+1])}return c}var io=new Set;function rs(){for(let e of io)e.syncRect(!0)}if(Ql)gl("resize",Yl,rs),gl("scroll",Yl,rs,!0),gl("dppxchange",Yl,()=>{je.pxRatio=se});var Vc=Bs(),zc=Gs();function ss(e,t,l,n){return(n?[e[0],e[1]].concat(e.slice(2)):[e[0]].concat(e.slice(1))).map((s,f)=>oo(s,f,t,l))}function Wc(e,t){return e.map((l,n)=>n==0?{}:Pe({},t,l))}function oo(e,t,l,n){return Pe({},t==0?l:n,e)}function $s(e,t,l){return t==null?Kl:[t,l]}var Ic=$s;function Uc(e,t,l){return t==null?Kl:qn(t,l,fo,!0)}function Ys(e,t,l,n){return t==null?Kl:Zn(t,l,e.scales[n].log,!1)}var Gc=Ys;function qs(e,t,l,n){return t==null?Kl:so(t,l,e.scales[n].log,!1)}var jc=qs;function Bc(e,t,l,n,o){let s=Je(zr(e),zr(t)),f=t-e,c=bt(o/n*f,l);do{let _=l[c],h=n*_/f;if(h>=o&&s+(_<5?Qt.get(_):0)<=17)return[_,h]}while(++c<l.length);return[0,0]}function fs(e){let t,l;return e=e.replace(/(\\d+)px/,(n,o)=>(t=He((l=+o)*se))+"px"),[e,t,l]}function $c(e){if(e.show)[e.font,e.labelFont].forEach((t)=>{let l=pe(t[2]*se,1);t[0]=t[0].replace(/[0-9.]+px/,l+"px"),t[1]=l})}function je(e,t,l){let n={mode:oe(e.mode,1)},o=n.mode;function s(i,r,u,a){let p=r.valToPct(i);return a+u*(r.dir==-1?1-p:p)}function f(i,r,u,a){let p=r.valToPct(i);return a+u*(r.dir==-1?p:1-p)}function c(i,r,u,a){return r.ori==0?s(i,r,u,a):f(i,r,u,a)}n.valToPosH=s,n.valToPosV=f;let _=!1;n.status=0;let h=n.root=dt("uplot");if(e.id!=null)h.id=e.id;if(rt(h,e.class),e.title){let i=dt(iu,h);i.textContent=e.title}let d=kt("canvas"),g=n.ctx=d.getContext("2d"),y=dt(ou,h);gl("click",y,(i)=>{if(i.target===x)(de!=Fl||ke!=Nl)&&Ue.click(n,i)},!0);let m=n.under=dt(ru,y);y.appendChild(d);let x=n.over=dt(su,y);e=Jl(e);let A=+oe(e.pxAlign,1),M=is(A);(e.plugins||[]).forEach((i)=>{if(i.opts)e=i.opts(n,e)||e});let C=e.ms||0.001,w=n.series=o==1?ss(e.series||[],Zr,ls,!1):Wc(e.series||[null],ts),P=n.axes=ss(e.axes||[],Jr,Xr,!0),k=n.scales={},q=n.bands=e.bands||[];q.forEach((i)=>{i.fill=ee(i.fill||null),i.dir=oe(i.dir,-1)});let N=o==2?w[1].facets[0].scale:w[0].scale,K={axes:af,series:rf},U=(e.drawOrder||["axes","series"]).map((i)=>K[i]);function Z(i){let r=i.distr==3?(u)=>zt(u>0?u:i.clamp(n,u,i.min,i.max,i.key)):i.distr==4?(u)=>$i(u,i.asinh):i.distr==100?(u)=>i.fwd(u):(u)=>u;return(u)=>{let a=r(u),{_min:p,_max:v}=i,S=v-p;return(a-p)/S}}function I(i){let r=k[i];if(r==null){let u=(e.scales||vn)[i]||vn;if(u.from!=null){I(u.from);let a=Pe({},k[u.from],u,{key:i});a.valToPct=Z(a),k[i]=a}else{r=k[i]=Pe({},i==N?Os:Ac,u),r.key=i;let a=r.time,p=r.range,v=Zt(p);if(i!=N||o==2&&!a){if(v&&(p[0]==null||p[1]==null))p={min:p[0]==null?Or:{mode:1,hard:p[0],soft:p[0]},max:p[1]==null?Or:{mode:1,hard:p[1],soft:p[1]}},v=!1;if(!v&&Xn(p)){let S=p;p=(b,T,D)=>T==null?Kl:qn(T,D,S)}}r.range=ee(p||(a?Ic:i==N?r.distr==3?Gc:r.distr==4?jc:$s:r.distr==3?Ys:r.distr==4?qs:Uc)),r.auto=ee(v?!1:r.auto),r.clamp=ee(r.clamp||Mc),r._min=r._max=null,r.valToPct=Z(r)}}}if(I("x"),I("y"),o==1)w.forEach((i)=>{I(i.scale)});P.forEach((i)=>{I(i.scale)});for(let i in e.scales)I(i);let E=k[N],G=E.distr,L,B;if(E.ori==0)rt(h,lu),L=s,B=f;else rt(h,nu),L=f,B=s;let W={};for(let i in k){let r=k[i];if(r.min!=null||r.max!=null)W[i]={min:r.min,max:r.max},r.min=r.max=null}let te=e.tzDate||((i)=>new Date(He(i/C))),z=e.fmtDate||ao,Ze=C==1?ec(te):nc(te),we=Yr(te,$r(C==1?Xu:lc,z)),ne=Kr(te,qr(oc,z)),ce=[],Q=n.legend=Pe({},fc,e.legend),R=n.cursor=Pe({},hc,{drag:{y:o==2}},e.cursor),De=Q.show,Be=R.show,Se=Q.markers;Q.idxs=ce,Se.width=ee(Se.width),Se.dash=ee(Se.dash),Se.stroke=ee(Se.stroke),Se.fill=ee(Se.fill);let fe,gt,et,xe=[],Tt=[],Ht,ut=!1,It={};if(Q.live){let i=w[1]?w[1].values:null;ut=i!=null,Ht=ut?i(n,1,0):{_:0};for(let r in Ht)It[r]="--"}if(De)if(fe=kt("table",pu,h),et=kt("tbody",null,fe),Q.mount(n,fe),ut){gt=kt("thead",null,fe,et);let i=kt("tr",null,gt);kt("th",null,i);for(var wl in Ht)kt("th",Pr,i).textContent=wl}else rt(fe,du),Q.live&&rt(fe,hu);let Sl={show:!0},tn={show:!1};function wn(i,r){if(r==0&&(ut||!Q.live||o==2))return Kl;let u=[],a=kt("tr",mu,et,et.childNodes[r]);if(rt(a,i.class),!i.show)rt(a,ml);let p=kt("th",null,a);if(Se.show){let b=dt(gu,p);if(r>0){let T=Se.width(n,r);if(T)b.style.border=T+"px "+Se.dash(n,r)+" "+Se.stroke(n,r);b.style.background=Se.fill(n,r)}}let v=dt(Pr,p);if(i.label instanceof HTMLElement)v.appendChild(i.label);else v.textContent=i.label;if(r>0){if(!Se.show)v.style.color=i.width>0?Se.stroke(n,r):Se.fill(n,r);if($e("click",p,(b)=>{if(R._lock)return;il(b);let T=w.indexOf(i);if((b.ctrlKey||b.metaKey)!=Q.isolate){let D=w.some((H,O)=>O>0&&O!=T&&H.show);w.forEach((H,O)=>{O>0&&At(O,D?O==T?Sl:tn:Sl,!0,Ae.setSeries)})}else At(T,{show:!i.show},!0,Ae.setSeries)},!1),Tl)$e("mouseenter",p,(b)=>{if(R._lock)return;il(b),At(w.indexOf(i),Rl,!0,Ae.setSeries)},!1)}for(var S in Ht){let b=kt("td",vu,a);b.textContent="--",u.push(b)}return[a,u]}let Xt=new Map;function $e(i,r,u,a=!0){let p=Xt.get(r)||{},v=R.bind[i](n,r,u,a);if(v)gl(i,r,p[i]=v),Xt.set(r,p)}function kl(i,r,u){let a=Xt.get(r)||{};for(let p in a)if(i==null||p==i)Xi(p,r,a[p]),delete a[p];if(i==null)Xt.delete(r)}let Ft=0,el=0,J=0,F=0,he=0,Ce=0,bl=he,tl=Ce,Et=J,ll=F,tt=0,ct=0,Qe=0,vt=0;n.bbox={};let ii=!1,Sn=!1,xl=!1,nl=!1,kn=!1,at=!1;function oi(i,r,u){if(u||(i!=n.width||r!=n.height))yo(i,r);Dl(!1),xl=!0,Sn=!0,Cl()}function yo(i,r){n.width=Ft=J=i,n.height=el=F=r,he=Ce=0,Qs(),Xs();let u=n.bbox;tt=u.left=hl(he*se,0.5),ct=u.top=hl(Ce*se,0.5),Qe=u.width=hl(J*se,0.5),vt=u.height=hl(F*se,0.5)}let Ks=3;function Js(){let i=!1,r=0;while(!i){r++;let u=uf(r),a=cf(r);if(i=r==Ks||u&&a,!i)yo(n.width,n.height),Sn=!0}}function Zs({width:i,height:r}){oi(i,r)}n.setSize=Zs;function Qs(){let i=!1,r=!1,u=!1,a=!1;P.forEach((p,v)=>{if(p.show&&p._show){let{side:S,_size:b}=p,T=S%2,D=p.label!=null?p.labelSize:0,H=b+D;if(H>0)if(T)if(J-=H,S==3)he+=H,a=!0;else u=!0;else if(F-=H,S==0)Ce+=H,i=!0;else r=!0}}),ol[0]=i,ol[1]=u,ol[2]=r,ol[3]=a,J-=Ut[1]+Ut[3],he+=Ut[3],F-=Ut[2]+Ut[0],Ce+=Ut[0]}function Xs(){let i=he+J,r=Ce+F,u=he,a=Ce;function p(v,S){switch(v){case 1:return i+=S,i-S;case 2:return r+=S,r-S;case 3:return u-=S,u+S;case 0:return a-=S,a+S}}P.forEach((v,S)=>{if(v.show&&v._show){let b=v.side;if(v._pos=p(b,v._size),v.label!=null)v._lpos=p(b,v.labelSize)}})}if(R.dataIdx==null){let i=R.hover,r=i.skip=new Set(i.skip??[]);r.add(void 0);let u=i.prox=ee(i.prox),a=i.bias??=0;R.dataIdx=(p,v,S,b)=>{if(v==0)return S;let T=S,D=u(p,v,S,b)??_e,H=D>=0&&D<_e,O=E.ori==0?J:F,Y=R.left,re=t[0],ie=t[v];if(r.has(ie[S])){T=null;let X=null,j=null,V;if(a==0||a==-1){V=S;while(X==null&&V-- >0)if(!r.has(ie[V]))X=V}if(a==0||a==1){V=S;while(j==null&&V++<ie.length)if(!r.has(ie[V]))j=V}if(X!=null||j!=null)if(H){let ge=X==null?-1/0:L(re[X],E,O,0),Ee=j==null?1/0:L(re[j],E,O,0),We=Y-ge,ae=Ee-Y;if(We<=ae){if(We<=D)T=X}else if(ae<=D)T=j}else T=j==null?X:X==null?j:S-X<=j-S?X:j}else if(H){if(Fe(Y-L(re[S],E,O,0))>D)T=null}return T}}let il=(i)=>{R.event=i};R.idxs=ce,R._lock=!1;let Ge=R.points;Ge.show=ee(Ge.show),Ge.size=ee(Ge.size),Ge.stroke=ee(Ge.stroke),Ge.width=ee(Ge.width),Ge.fill=ee(Ge.fill);let Mt=n.focus=Pe({},e.focus||{alpha:0.3},R.focus),Tl=Mt.prox>=0,El=Tl&&Ge.one,_t=[],Ml=[],Al=[];function wo(i,r){let u=Ge.show(n,r);if(u instanceof HTMLElement)return rt(u,_u),rt(u,i.class),Lt(u,-10,-10,J,F),x.insertBefore(u,_t[r]),u}function So(i,r){if(o==1||r>0){let u=o==1&&k[i.scale].time,a=i.value;i.value=u?Ur(a)?Kr(te,qr(a,z)):a||ne:a||xc,i.label=i.label||(u?mc:dc)}if(El||r>0){i.width=i.width==null?1:i.width,i.paths=i.paths||Vc||Au,i.fillTo=ee(i.fillTo||Pc),i.pxAlign=+oe(i.pxAlign,A),i.pxRound=is(i.pxAlign),i.stroke=ee(i.stroke||null),i.fill=ee(i.fill||null),i._stroke=i._fill=i._paths=i._focus=null;let u=Tc(Je(1,i.width),1),a=i.points=Pe({},{size:u,width:Je(1,u*0.2),stroke:i.stroke,space:u*2,paths:zc,_stroke:null,_fill:null},i.points);a.show=ee(a.show),a.filter=ee(a.filter),a.fill=ee(a.fill),a.stroke=ee(a.stroke),a.paths=ee(a.paths),a.pxAlign=i.pxAlign}if(De){let u=wn(i,r);xe.splice(r,0,u[0]),Tt.splice(r,0,u[1]),Q.values.push(null)}if(Be){ce.splice(r,0,null);let u=null;if(El){if(r==0)u=wo(i,r)}else if(r>0)u=wo(i,r);_t.splice(r,0,u),Ml.splice(r,0,0),Al.splice(r,0,0)}ze("addSeries",r)}function ef(i,r){r=r==null?w.length:r,i=o==1?oo(i,r,Zr,ls):oo(i,r,{},ts),w.splice(r,0,i),So(w[r],r)}n.addSeries=ef;function tf(i){if(w.splice(i,1),De){Q.values.splice(i,1),Tt.splice(i,1);let r=xe.splice(i,1)[0];kl(null,r.firstChild),r.remove()}if(Be)ce.splice(i,1),_t.splice(i,1)[0].remove(),Ml.splice(i,1),Al.splice(i,1);ze("delSeries",i)}n.delSeries=tf;let ol=[!1,!1,!1,!1];function lf(i,r){if(i._show=i.show,i.show){let u=i.side%2,a=k[i.scale];if(a==null)i.scale=u?w[1].scale:N,a=k[i.scale];let p=a.time;if(i.size=ee(i.size),i.space=ee(i.space),i.rotate=ee(i.rotate),Zt(i.incrs))i.incrs.forEach((S)=>{!Qt.has(S)&&Qt.set(S,gs(S))});i.incrs=ee(i.incrs||(a.distr==2?Ju:p?C==1?Qu:tc:dl)),i.splits=ee(i.splits||(p&&a.distr==1?Ze:a.distr==3?to:a.distr==4?yc:vc)),i.stroke=ee(i.stroke),i.grid.stroke=ee(i.grid.stroke),i.ticks.stroke=ee(i.ticks.stroke),i.border.stroke=ee(i.border.stroke);let v=i.values;if(i.values=Zt(v)&&!Zt(v[0])?ee(v):p?Zt(v)?Yr(te,$r(v,z)):Ur(v)?ic(te,v):v||we:v||gc,i.filter=ee(i.filter||(a.distr>=3&&a.log==10?kc:a.distr==3&&a.log==2?bc:ds)),i.font=fs(i.font),i.labelFont=fs(i.labelFont),i._size=i.size(n,null,r,0),i._space=i._rotate=i._incrs=i._found=i._splits=i._values=null,i._size>0)ol[r]=!0,i._el=dt(fu,y)}}function ln(i,r,u,a){let[p,v,S,b]=u,T=r%2,D=0;if(T==0&&(b||v))D=r==0&&!p||r==2&&!S?He(Jr.size/3):0;if(T==1&&(p||S))D=r==1&&!v||r==3&&!b?He(Xr.size/2):0;return D}let ko=n.padding=(e.padding||[ln,ln,ln,ln]).map((i)=>ee(oe(i,ln))),Ut=n._padding=ko.map((i,r)=>i(n,r,ol,0)),Ie,Ne=null,Oe=null,bn=o==1?w[0].idxs:null,yt=null,nn=!1;function bo(i,r){if(t=i==null?[]:i,n.data=n._data=t,o==2){Ie=0;for(let u=1;u<w.length;u++)Ie+=t[u][0].length}else{if(t.length==0)n.data=n._data=t=[[]];yt=t[0],Ie=yt.length;let u=t;if(G==2){u=t.slice();let a=u[0]=Array(Ie);for(let p=0;p<Ie;p++)a[p]=p}n._data=t=u}if(Dl(!0),ze("setData"),G==2)xl=!0;if(r!==!1){let u=E;if(u.auto(n,nn))ri();else jt(N,u.min,u.max);nl=nl||R.left>=0,at=!0,Cl()}}n.setData=bo;function ri(){nn=!0;let i,r;if(o==1)if(Ie>0){if(Ne=bn[0]=0,Oe=bn[1]=Ie-1,i=t[0][Ne],r=t[0][Oe],G==2)i=Ne,r=Oe;else if(i==r)if(G==3)[i,r]=Zn(i,i,E.log,!1);else if(G==4)[i,r]=so(i,i,E.log,!1);else if(E.time)r=i+He(86400/C);else[i,r]=qn(i,r,fo,!0)}else Ne=bn[0]=i=null,Oe=bn[1]=r=null;jt(N,i,r)}let xn,Pl,si,fi,ui,ci,ai,_i,pi,Xe;function xo(i,r,u,a,p,v){if(i??=Dr,u??=co,a??="butt",p??=Dr,v??="round",i!=xn)g.strokeStyle=xn=i;if(p!=Pl)g.fillStyle=Pl=p;if(r!=si)g.lineWidth=si=r;if(v!=ui)g.lineJoin=ui=v;if(a!=ci)g.lineCap=ci=a;if(u!=fi)g.setLineDash(fi=u)}function To(i,r,u,a){if(r!=Pl)g.fillStyle=Pl=r;if(i!=ai)g.font=ai=i;if(u!=_i)g.textAlign=_i=u;if(a!=pi)g.textBaseline=pi=a}function hi(i,r,u,a,p=0){if(a.length>0&&i.auto(n,nn)&&(r==null||r.min==null)){let v=oe(Ne,0),S=oe(Oe,a.length-1),b=u.min==null?ku(a,v,S,p,i.distr==3):[u.min,u.max];i.min=xt(i.min,u.min=b[0]),i.max=Je(i.max,u.max=b[1])}}let Eo={min:null,max:null};function nf(){for(let a in k){let p=k[a];if(W[a]==null&&(p.min==null||W[N]!=null&&p.auto(n,nn)))W[a]=Eo}for(let a in k){let p=k[a];if(W[a]==null&&p.from!=null&&W[p.from]!=null)W[a]=Eo}if(W[N]!=null)Dl(!0);let i={};for(let a in W){let p=W[a];if(p!=null){let v=i[a]=Jl(k[a],Cu);if(p.min!=null)Pe(v,p);else if(a!=N||o==2)if(Ie==0&&v.from==null){let S=v.range(n,null,null,a);v.min=S[0],v.max=S[1]}else v.min=_e,v.max=-_e}}if(Ie>0){w.forEach((a,p)=>{if(o==1){let v=a.scale,S=W[v];if(S==null)return;let b=i[v];if(p==0){let T=b.range(n,b.min,b.max,v);if(b.min=T[0],b.max=T[1],Ne=bt(b.min,t[0]),Oe=bt(b.max,t[0]),Oe-Ne>1){if(t[0][Ne]<b.min)Ne++;if(t[0][Oe]>b.max)Oe--}a.min=yt[Ne],a.max=yt[Oe]}else if(a.show&&a.auto)hi(b,S,a,t[p],a.sorted);a.idxs[0]=Ne,a.idxs[1]=Oe}else if(p>0){if(a.show&&a.auto){let[v,S]=a.facets,b=v.scale,T=S.scale,[D,H]=t[p],O=i[b],Y=i[T];O!=null&&hi(O,W[b],v,D,v.sorted),Y!=null&&hi(Y,W[T],S,H,S.sorted),a.min=S.min,a.max=S.max}}});for(let a in i){let p=i[a],v=W[a];if(p.from==null&&(v==null||v.min==null)){let S=p.range(n,p.min==_e?null:p.min,p.max==-_e?null:p.max,a);p.min=S[0],p.max=S[1]}}}for(let a in i){let p=i[a];if(p.from!=null){let v=i[p.from];if(v.min==null)p.min=p.max=null;else{let S=p.range(n,v.min,v.max,a);p.min=S[0],p.max=S[1]}}}let r={},u=!1;for(let a in i){let p=i[a],v=k[a];if(v.min!=p.min||v.max!=p.max){v.min=p.min,v.max=p.max;let S=v.distr;v._min=S==3?zt(v.min):S==4?$i(v.min,v.asinh):S==100?v.fwd(v.min):v.min,v._max=S==3?zt(v.max):S==4?$i(v.max,v.asinh):S==100?v.fwd(v.max):v.max,r[a]=u=!0}}if(u){w.forEach((a,p)=>{if(o==2){if(p>0&&r.y)a._paths=null}else if(r[a.scale])a._paths=null});for(let a in r)xl=!0,ze("setScale",a);if(Be&&R.left>=0)nl=at=!0}for(let a in W)W[a]=null}function of(i){let r=eo(Ne-1,0,Ie-1),u=eo(Oe+1,0,Ie-1);while(i[r]==null&&r>0)r--;while(i[u]==null&&u<Ie-1)u++;return[r,u]}function rf(){if(Ie>0){let i=w.some((r)=>r._focus)&&Xe!=Mt.alpha;if(i)g.globalAlpha=Xe=Mt.alpha;if(w.forEach((r,u)=>{if(u>0&&r.show){if(Mo(u,!1),Mo(u,!0),r._paths==null){let a=Xe;if(Xe!=r.alpha)g.globalAlpha=Xe=r.alpha;let p=o==2?[0,t[u][0].length-1]:of(t[u]);if(r._paths=r.paths(n,u,p[0],p[1]),Xe!=a)g.globalAlpha=Xe=a}}}),w.forEach((r,u)=>{if(u>0&&r.show){let a=Xe;if(Xe!=r.alpha)g.globalAlpha=Xe=r.alpha;r._paths!=null&&Ao(u,!1);{let p=r._paths!=null?r._paths.gaps:null,v=r.points.show(n,u,Ne,Oe,p),S=r.points.filter(n,u,v,p);if(v||S)r.points._paths=r.points.paths(n,u,Ne,Oe,S),Ao(u,!0)}if(Xe!=a)g.globalAlpha=Xe=a;ze("drawSeries",u)}}),i)g.globalAlpha=Xe=1}}function Mo(i,r){let u=r?w[i].points:w[i];u._stroke=u.stroke(n,i),u._fill=u.fill(n,i)}function Ao(i,r){let u=r?w[i].points:w[i],{stroke:a,fill:p,clip:v,flags:S,_stroke:b=u._stroke,_fill:T=u._fill,_width:D=u.width}=u._paths;D=pe(D*se,3);let H=null,O=D%2/2;if(r&&T==null)T=D>0?"#fff":b;let Y=u.pxAlign==1&&O>0;if(Y&&g.translate(O,O),!r){let re=tt-D/2,ie=ct-D/2,X=Qe+D,j=vt+D;H=new Path2D,H.rect(re,ie,X,j)}if(r)di(b,D,u.dash,u.cap,T,a,p,S,v);else sf(i,b,D,u.dash,u.cap,T,a,p,S,H,v);Y&&g.translate(-O,-O)}function sf(i,r,u,a,p,v,S,b,T,D,H){let O=!1;if(T!=0&&q.forEach((Y,re)=>{if(Y.series[0]==i){let ie=w[Y.series[1]],X=t[Y.series[1]],j=(ie._paths||vn).band;if(Zt(j))j=Y.dir==1?j[0]:j[1];let V,ge=null;if(ie.show&&j&&xu(X,Ne,Oe))ge=Y.fill(n,re)||v,V=ie._paths.clip;else j=null;di(r,u,a,p,ge,S,b,T,D,H,V,j),O=!0}}),!O)di(r,u,a,p,v,S,b,T,D,H)}let Po=Zl|no;function di(i,r,u,a,p,v,S,b,T,D,H,O){if(xo(i,r,u,a,p),T||D||O)g.save(),T&&g.clip(T),D&&g.clip(D);if(O){if((b&Po)==Po)g.clip(O),H&&g.clip(H),En(p,S),Tn(i,v,r);else if(b&no)En(p,S),g.clip(O),Tn(i,v,r);else if(b&Zl)g.save(),g.clip(O),H&&g.clip(H),En(p,S),g.restore(),Tn(i,v,r)}else En(p,S),Tn(i,v,r);if(T||D||O)g.restore()}function Tn(i,r,u){if(u>0)if(r instanceof Map)r.forEach((a,p)=>{g.strokeStyle=xn=p,g.stroke(a)});else r!=null&&i&&g.stroke(r)}function En(i,r){if(r instanceof Map)r.forEach((u,a)=>{g.fillStyle=Pl=a,g.fill(u)});else r!=null&&i&&g.fill(r)}function ff(i,r,u,a){let p=P[i],v;if(a<=0)v=[0,0];else{let S=p._space=p.space(n,i,r,u,a),b=p._incrs=p.incrs(n,i,r,u,a,S);v=Bc(r,u,b,a,S)}return p._found=v}function mi(i,r,u,a,p,v,S,b,T,D){let H=S%2/2;A==1&&g.translate(H,H),xo(b,S,T,D,b),g.beginPath();let O,Y,re,ie,X=p+(a==0||a==3?-v:v);if(u==0)Y=p,ie=X;else O=p,re=X;for(let j=0;j<i.length;j++)if(r[j]!=null){if(u==0)O=re=i[j];else Y=ie=i[j];g.moveTo(O,Y),g.lineTo(re,ie)}g.stroke(),A==1&&g.translate(-H,-H)}function uf(i){let r=!0;return P.forEach((u,a)=>{if(!u.show)return;let p=k[u.scale];if(p.min==null){if(u._show)r=!1,u._show=!1,Dl(!1);return}else if(!u._show)r=!1,u._show=!0,Dl(!1);let v=u.side,S=v%2,{min:b,max:T}=p,[D,H]=ff(a,b,T,S==0?J:F);if(H==0)return;let O=p.distr==2,Y=u._splits=u.splits(n,a,b,T,D,H,O),re=p.distr==2?Y.map((V)=>yt[V]):Y,ie=p.distr==2?yt[Y[1]]-yt[Y[0]]:D,X=u._values=u.values(n,u.filter(n,re,a,H,ie),a,H,ie);u._rotate=v==2?u.rotate(n,X,a,H):0;let j=u._size;if(u._size=mt(u.size(n,X,a,i)),j!=null&&u._size!=j)r=!1}),r}function cf(i){let r=!0;return ko.forEach((u,a)=>{let p=u(n,a,ol,i);if(p!=Ut[a])r=!1;Ut[a]=p}),r}function af(){for(let i=0;i<P.length;i++){let r=P[i];if(!r.show||!r._show)continue;let u=r.side,a=u%2,p,v,S=r.stroke(n,i),b=u==0||u==3?-1:1,[T,D]=r._found;if(r.label!=null){let qe=r.labelGap*b,it=He((r._lpos+qe)*se);if(To(r.labelFont[0],S,"center",u==2?"top":"bottom"),g.save(),a==1)p=v=0,g.translate(it,He(ct+vt/2)),g.rotate((u==3?-Yn:Yn)/2);else p=He(tt+Qe/2),v=it;let fl=ps(r.label)?r.label(n,i,T,D):r.label;g.fillText(fl,p,v),g.restore()}if(D==0)continue;let H=k[r.scale],O=a==0?Qe:vt,Y=a==0?tt:ct,re=r._splits,ie=H.distr==2?re.map((qe)=>yt[qe]):re,X=H.distr==2?yt[re[1]]-yt[re[0]]:T,{ticks:j,border:V}=r,ge=j.show?j.size:0,Ee=He(ge*se),We=He((r.alignTo==2?r._size-ge-r.gap:r.gap)*se),ae=r._rotate*-Yn/180,Me=M(r._pos*se),lt=(Ee+We)*b,Ye=Me+lt;v=a==0?Ye:0,p=a==1?Ye:0;let pt=r.font[0],wt=r.align==1?"left":r.align==2?"right":ae>0?"left":ae<0?"right":a==0?"center":u==3?"right":"left",Dt=ae||a==1?"middle":u==2?"top":"bottom";To(pt,S,wt,Dt);let nt=r.font[1]*r.lineGap,ht=re.map((qe)=>M(c(qe,H,O,Y))),St=r._values;for(let qe=0;qe<St.length;qe++){let it=St[qe];if(it!=null){if(a==0)p=ht[qe];else v=ht[qe];it=""+it;let fl=it.indexOf(\`
\`)==-1?[it]:it.split(/\\n/gm);for(let Ke=0;Ke<fl.length;Ke++){let qo=fl[Ke];if(ae)g.save(),g.translate(p,v+Ke*nt),g.rotate(ae),g.fillText(qo,0,0),g.restore();else g.fillText(qo,p,v+Ke*nt)}}}if(j.show)mi(ht,j.filter(n,ie,i,D,X),a,u,Me,Ee,pe(j.width*se,3),j.stroke(n,i),j.dash,j.cap);let Ct=r.grid;if(Ct.show)mi(ht,Ct.filter(n,ie,i,D,X),a,a==0?2:1,a==0?ct:tt,a==0?vt:Qe,pe(Ct.width*se,3),Ct.stroke(n,i),Ct.dash,Ct.cap);if(V.show)mi([Me],[1],a==0?1:0,a==0?1:2,a==1?ct:tt,a==1?vt:Qe,pe(V.width*se,3),V.stroke(n,i),V.dash,V.cap)}ze("drawAxes")}function Dl(i){w.forEach((r,u)=>{if(u>0){if(r._paths=null,i)if(o==1)r.min=null,r.max=null;else r.facets.forEach((a)=>{a.min=null,a.max=null})}})}let Mn=!1,gi=!1,on=[];function _f(){gi=!1;for(let i=0;i<on.length;i++)ze(...on[i]);on.length=0}function Cl(){if(!Mn)Vu(Do),Mn=!0}function pf(i,r=!1){if(Mn=!0,gi=r,i(n),Do(),r&&on.length>0)queueMicrotask(_f)}n.batch=pf;function Do(){if(ii)nf(),ii=!1;if(xl)Js(),xl=!1;if(Sn){if(ye(m,"left",he),ye(m,"top",Ce),ye(m,"width",J),ye(m,"height",F),ye(x,"left",he),ye(x,"top",Ce),ye(x,"width",J),ye(x,"height",F),ye(y,"width",Ft),ye(y,"height",el),d.width=He(Ft*se),d.height=He(el*se),P.forEach(({_el:i,_show:r,_size:u,_pos:a,side:p})=>{if(i!=null)if(r){let v=p===3||p===0?u:0,S=p%2==1;ye(i,S?"left":"top",a-v),ye(i,S?"width":"height",u),ye(i,S?"top":"left",S?Ce:he),ye(i,S?"height":"width",S?F:J),Qi(i,ml)}else rt(i,ml)}),xn=Pl=si=ui=ci=ai=_i=pi=fi=null,Xe=1,fn(!0),he!=bl||Ce!=tl||J!=Et||F!=ll){Dl(!1);let i=J/Et,r=F/ll;if(Be&&!nl&&R.left>=0){R.left*=i,R.top*=r,Ll&&Lt(Ll,He(R.left),0,J,F),Hl&&Lt(Hl,0,He(R.top),J,F);for(let u=0;u<_t.length;u++){let a=_t[u];if(a!=null)Ml[u]*=i,Al[u]*=r,Lt(a,mt(Ml[u]),mt(Al[u]),J,F)}}if(me.show&&!kn&&me.left>=0&&me.width>0){me.left*=i,me.width*=i,me.top*=r,me.height*=r;for(let u in bi)ye(Ol,u,me[u])}bl=he,tl=Ce,Et=J,ll=F}ze("setSize"),Sn=!1}if(Ft>0&&el>0)g.clearRect(0,0,d.width,d.height),ze("drawClear"),U.forEach((i)=>i()),ze("draw");if(me.show&&kn)An(me),kn=!1;if(Be&&nl)sl(null,!0,!1),nl=!1;if(Q.show&&Q.live&&at)Si(),at=!1;if(!_)_=!0,n.status=1,ze("ready");nn=!1,Mn=!1}n.redraw=(i,r)=>{if(xl=r||!1,i!==!1)jt(N,E.min,E.max);else Cl()};function vi(i,r){let u=k[i];if(u.from==null){if(Ie==0){let a=u.range(n,r.min,r.max,i);r.min=a[0],r.max=a[1]}if(r.min>r.max){let a=r.min;r.min=r.max,r.max=a}if(Ie>1&&r.min!=null&&r.max!=null&&r.max-r.min<0.0000000000000001)return;if(i==N){if(u.distr==2&&Ie>0){if(r.min=bt(r.min,t[0]),r.max=bt(r.max,t[0]),r.min==r.max)r.max++}}W[i]=r,ii=!0,Cl()}}n.setScale=vi;let yi,wi,Ll,Hl,Co,Lo,Fl,Nl,Ho,Fo,de,ke,Gt=!1,Ue=R.drag,{x:Re,y:Ve}=Ue;if(Be){if(R.x)yi=dt(cu,x);if(R.y)wi=dt(au,x);if(E.ori==0)Ll=yi,Hl=wi;else Ll=wi,Hl=yi;de=R.left,ke=R.top}let me=n.select=Pe({show:!0,over:!0,left:0,width:0,top:0,height:0},e.select),Ol=me.show?dt(uu,me.over?x:m):null;function An(i,r){if(me.show){for(let u in i)if(me[u]=i[u],u in bi)ye(Ol,u,i[u]);r!==!1&&ze("setSelect")}}n.setSelect=An;function hf(i){if(w[i].show)De&&Qi(xe[i],ml);else if(De&&rt(xe[i],ml),Be){let u=El?_t[0]:_t[i];u!=null&&Lt(u,-10,-10,J,F)}}function jt(i,r,u){vi(i,{min:r,max:u})}function At(i,r,u,a){if(r.focus!=null)yf(i);if(r.show!=null)w.forEach((p,v)=>{if(v>0&&(i==v||i==null)){if(p.show=r.show,hf(v),o==2)jt(p.facets[0].scale,null,null),jt(p.facets[1].scale,null,null);else jt(p.scale,null,null);Cl()}});u!==!1&&ze("setSeries",i,r),a&&un("setSeries",n,i,r)}n.setSeries=At;function df(i,r){Pe(q[i],r)}function mf(i,r){i.fill=ee(i.fill||null),i.dir=oe(i.dir,-1),r=r==null?q.length:r,q.splice(r,0,i)}function gf(i){if(i==null)q.length=0;else q.splice(i,1)}n.addBand=mf,n.setBand=df,n.delBand=gf;function vf(i,r){if(w[i].alpha=r,Be&&_t[i]!=null)_t[i].style.opacity=r;if(De&&xe[i])xe[i].style.opacity=r}let Nt,Bt,rl,Rl={focus:!0};function yf(i){if(i!=rl){let r=i==null,u=Mt.alpha!=1;w.forEach((a,p)=>{if(o==1||p>0){let v=r||p==0||p==i;a._focus=r?null:v,u&&vf(p,v?1:Mt.alpha)}}),rl=i,u&&Cl()}}if(De&&Tl)$e("mouseleave",fe,(i)=>{if(R._lock)return;if(il(i),rl!=null)At(null,Rl,!0,Ae.setSeries)});function Pt(i,r,u){let a=k[r];if(u)i=i/se-(a.ori==1?Ce:he);let p=J;if(a.ori==1)p=F,i=p-i;if(a.dir==-1)i=p-i;let{_min:v,_max:S}=a,b=i/p,T=v+(S-v)*b,D=a.distr;return D==3?ql(10,T):D==4?Eu(T,a.asinh):D==100?a.bwd(T):T}function wf(i,r){let u=Pt(i,N,r);return bt(u,t[0],Ne,Oe)}n.valToIdx=(i)=>bt(i,t[0]),n.posToIdx=wf,n.posToVal=Pt,n.valToPos=(i,r,u)=>k[r].ori==0?s(i,k[r],u?Qe:J,u?tt:0):f(i,k[r],u?vt:F,u?ct:0),n.setCursor=(i,r,u)=>{de=i.left,ke=i.top,sl(null,r,u)};function No(i,r){ye(Ol,"left",me.left=i),ye(Ol,"width",me.width=r)}function Oo(i,r){ye(Ol,"top",me.top=i),ye(Ol,"height",me.height=r)}let rn=E.ori==0?No:Oo,sn=E.ori==1?No:Oo;function Sf(){if(De&&Q.live)for(let i=o==2?1:0;i<w.length;i++){if(i==0&&ut)continue;let r=Q.values[i],u=0;for(let a in r)Tt[i][u++].firstChild.nodeValue=r[a]}}function Si(i,r){if(i!=null){if(i.idxs)i.idxs.forEach((u,a)=>{ce[a]=u});else if(!Du(i.idx))ce.fill(i.idx);Q.idx=ce[0]}if(De&&Q.live){for(let u=0;u<w.length;u++)if(u>0||o==1&&!ut)kf(u,ce[u]);Sf()}at=!1,r!==!1&&ze("setLegend")}n.setLegend=Si;function kf(i,r){let u=w[i],a=i==0&&G==2?yt:t[i],p;if(ut)p=u.values(n,i,r)??It;else p=u.value(n,r==null?null:a[r],i,r),p=p==null?It:{_:p};Q.values[i]=p}function sl(i,r,u){if(Ho=de,Fo=ke,[de,ke]=R.move(n,de,ke),R.left=de,R.top=ke,Be)Ll&&Lt(Ll,He(de),0,J,F),Hl&&Lt(Hl,0,He(ke),J,F);let a,p=Ne>Oe;Nt=_e,Bt=null;let v=E.ori==0?J:F,S=E.ori==1?J:F;if(de<0||Ie==0||p){a=R.idx=null;for(let b=0;b<w.length;b++){let T=_t[b];T!=null&&Lt(T,-10,-10,J,F)}if(Tl)At(null,Rl,!0,i==null&&Ae.setSeries);if(Q.live)ce.fill(a),at=!0}else{let b,T,D;if(o==1)b=E.ori==0?de:ke,T=Pt(b,N),a=R.idx=bt(T,t[0],Ne,Oe),D=L(t[0][a],E,v,0);let H=-10,O=-10,Y=0,re=0,ie=!0,X="",j="";for(let V=o==2?1:0;V<w.length;V++){let ge=w[V],Ee=ce[V],We=Ee==null?null:o==1?t[V][Ee]:t[V][1][Ee],ae=R.dataIdx(n,V,a,T),Me=ae==null?null:o==1?t[V][ae]:t[V][1][ae];if(at=at||Me!=We||ae!=Ee,ce[V]=ae,V>0&&ge.show){let lt=ae==null?-10:ae==a?D:L(o==1?t[0][ae]:t[V][0][ae],E,v,0),Ye=Me==null?-10:B(Me,o==1?k[ge.scale]:k[ge.facets[1].scale],S,0);if(Tl&&Me!=null){let pt=E.ori==1?de:ke,wt=Fe(Mt.dist(n,V,ae,Ye,pt));if(wt<Nt){let Dt=Mt.bias;if(Dt!=0){let nt=Pt(pt,ge.scale),ht=Me>=0?1:-1,St=nt>=0?1:-1;if(St==ht&&(St==1?Dt==1?Me>=nt:Me<=nt:Dt==1?Me<=nt:Me>=nt))Nt=wt,Bt=V}else Nt=wt,Bt=V}}if(at||El){let pt,wt;if(E.ori==0)pt=lt,wt=Ye;else pt=Ye,wt=lt;let Dt,nt,ht,St,Ct,qe,it=!0,fl=Ge.bbox;if(fl!=null){it=!1;let Ke=fl(n,V);ht=Ke.left,St=Ke.top,Dt=Ke.width,nt=Ke.height}else ht=pt,St=wt,Dt=nt=Ge.size(n,V);if(qe=Ge.fill(n,V),Ct=Ge.stroke(n,V),El){if(V==Bt&&Nt<=Mt.prox)H=ht,O=St,Y=Dt,re=nt,ie=it,X=qe,j=Ct}else{let Ke=_t[V];if(Ke!=null)Ml[V]=ht,Al[V]=St,Nr(Ke,Dt,nt,it),Hr(Ke,qe,Ct),Lt(Ke,mt(ht),mt(St),J,F)}}}}if(El){let V=Mt.prox,ge=rl==null?Nt<=V:Nt>V||Bt!=rl;if(at||ge){let Ee=_t[0];if(Ee!=null)Ml[0]=H,Al[0]=O,Nr(Ee,Y,re,ie),Hr(Ee,X,j),Lt(Ee,mt(H),mt(O),J,F)}}}if(me.show&&Gt)if(i!=null){let[b,T]=Ae.scales,[D,H]=Ae.match,[O,Y]=i.cursor.sync.scales,re=i.cursor.drag;if(Re=re._x,Ve=re._y,Re||Ve){let{left:ie,top:X,width:j,height:V}=i.select,ge=i.scales[O].ori,Ee=i.posToVal,We,ae,Me,lt,Ye,pt=b!=null&&D(b,O),wt=T!=null&&H(T,Y);if(pt&&Re){if(ge==0)We=ie,ae=j;else We=X,ae=V;Me=k[b],lt=L(Ee(We,O),Me,v,0),Ye=L(Ee(We+ae,O),Me,v,0),rn(xt(lt,Ye),Fe(Ye-lt))}else rn(0,v);if(wt&&Ve){if(ge==1)We=ie,ae=j;else We=X,ae=V;Me=k[T],lt=B(Ee(We,Y),Me,S,0),Ye=B(Ee(We+ae,Y),Me,S,0),sn(xt(lt,Ye),Fe(Ye-lt))}else sn(0,S)}else xi()}else{let b=Fe(Ho-Co),T=Fe(Fo-Lo);if(E.ori==1){let Y=b;b=T,T=Y}Re=Ue.x&&b>=Ue.dist,Ve=Ue.y&&T>=Ue.dist;let D=Ue.uni;if(D!=null){if(Re&&Ve){if(Re=b>=D,Ve=T>=D,!Re&&!Ve)if(T>b)Ve=!0;else Re=!0}}else if(Ue.x&&Ue.y&&(Re||Ve))Re=Ve=!0;let H,O;if(Re){if(E.ori==0)H=Fl,O=de;else H=Nl,O=ke;if(rn(xt(H,O),Fe(O-H)),!Ve)sn(0,S)}if(Ve){if(E.ori==1)H=Fl,O=de;else H=Nl,O=ke;if(sn(xt(H,O),Fe(O-H)),!Re)rn(0,v)}if(!Re&&!Ve)rn(0,0),sn(0,0)}if(Ue._x=Re,Ue._y=Ve,i==null){if(u){if(Yo!=null){let[b,T]=Ae.scales;Ae.values[0]=b!=null?Pt(E.ori==0?de:ke,b):null,Ae.values[1]=T!=null?Pt(E.ori==1?de:ke,T):null}un("mousemove",n,de,ke,J,F,a)}if(Tl){let b=u&&Ae.setSeries,T=Mt.prox;if(rl==null){if(Nt<=T)At(Bt,Rl,!0,b)}else if(Nt>T)At(null,Rl,!0,b);else if(Bt!=rl)At(Bt,Rl,!0,b)}}if(at)Q.idx=a,Si();r!==!1&&ze("setCursor")}let $t=null;Object.defineProperty(n,"rect",{get(){if($t==null)fn(!1);return $t}});function fn(i=!1){if(i)$t=null;else $t=x.getBoundingClientRect(),ze("syncRect",$t)}function Ro(i,r,u,a,p,v,S){if(R._lock)return;if(Gt&&i!=null&&i.movementX==0&&i.movementY==0)return;if(ki(i,r,u,a,p,v,S,!1,i!=null),i!=null)sl(null,!0,!0);else sl(r,!0,!1)}function ki(i,r,u,a,p,v,S,b,T){if($t==null)fn(!1);if(il(i),i!=null)u=i.clientX-$t.left,a=i.clientY-$t.top;else{if(u<0||a<0){de=-10,ke=-10;return}let[D,H]=Ae.scales,O=r.cursor.sync,[Y,re]=O.values,[ie,X]=O.scales,[j,V]=Ae.match,ge=r.axes[0].side%2==1,Ee=E.ori==0?J:F,We=E.ori==1?J:F,ae=ge?v:p,Me=ge?p:v,lt=ge?a:u,Ye=ge?u:a;if(ie!=null)u=j(D,ie)?c(Y,k[D],Ee,0):-10;else u=Ee*(lt/ae);if(X!=null)a=V(H,X)?c(re,k[H],We,0):-10;else a=We*(Ye/Me);if(E.ori==1){let pt=u;u=a,a=pt}}if(T&&(r==null||r.cursor.event.type=="mousemove")){if(u<=1||u>=J-1)u=hl(u,J);if(a<=1||a>=F-1)a=hl(a,F)}if(b)Co=u,Lo=a,[Fl,Nl]=R.move(n,u,a);else de=u,ke=a}let bi={width:0,height:0,left:0,top:0};function xi(){An(bi,!1)}let Vo,zo,Wo,Io;function Uo(i,r,u,a,p,v,S){if(Gt=!0,Re=Ve=Ue._x=Ue._y=!1,ki(i,r,u,a,p,v,S,!0,!1),i!=null)$e("mouseup",Ji,Go,!1),un("mousedown",n,Fl,Nl,J,F,null);let{left:b,top:T,width:D,height:H}=me;Vo=b,zo=T,Wo=D,Io=H}function Go(i,r,u,a,p,v,S){Gt=Ue._x=Ue._y=!1,ki(i,r,u,a,p,v,S,!1,!0);let{left:b,top:T,width:D,height:H}=me,O=D>0||H>0,Y=Vo!=b||zo!=T||Wo!=D||Io!=H;if(O&&Y&&An(me),Ue.setScale&&O&&Y){let re=b,ie=D,X=T,j=H;if(E.ori==1)re=T,ie=H,X=b,j=D;if(Re)jt(N,Pt(re,N),Pt(re+ie,N));if(Ve)for(let V in k){let ge=k[V];if(V!=N&&ge.from==null&&ge.min!=_e)jt(V,Pt(X+j,V),Pt(X,V))}xi()}else if(R.lock)R._lock=!R._lock,sl(r,!0,i!=null);if(i!=null)kl("mouseup",Ji),un("mouseup",n,de,ke,J,F,null)}function bf(i,r,u,a,p,v,S){if(R._lock)return;il(i);let b=Gt;if(Gt){let T=!0,D=!0,H=10,O,Y;if(E.ori==0)O=Re,Y=Ve;else O=Ve,Y=Re;if(O&&Y)T=de<=H||de>=J-H,D=ke<=H||ke>=F-H;if(O&&T)de=de<Fl?0:J;if(Y&&D)ke=ke<Nl?0:F;sl(null,!0,!0),Gt=!1}if(de=-10,ke=-10,ce.fill(null),sl(null,!0,!0),b)Gt=b}function jo(i,r,u,a,p,v,S){if(R._lock)return;if(il(i),ri(),xi(),i!=null)un("dblclick",n,de,ke,J,F,null)}function Bo(){P.forEach($c),oi(n.width,n.height,!0)}gl("dppxchange",Yl,Bo);let Vl={};if(Vl.mousedown=Uo,Vl.mousemove=Ro,Vl.mouseup=Go,Vl.dblclick=jo,Vl.setSeries=(i,r,u,a)=>{let p=Ae.match[2];u=p(n,r,u),u!=-1&&At(u,a,!0,!1)},Be)$e("mousedown",x,Uo),$e("mousemove",x,Ro),$e("mouseenter",x,(i)=>{il(i),fn(!1)}),$e("mouseleave",x,bf),$e("dblclick",x,jo),io.add(n),n.syncRect=fn;let Pn=n.hooks=e.hooks||{};function ze(i,r,u){if(gi)on.push([i,r,u]);else if(i in Pn)Pn[i].forEach((a)=>{a.call(null,n,r,u)})}(e.plugins||[]).forEach((i)=>{for(let r in i.hooks)Pn[r]=(Pn[r]||[]).concat(i.hooks[r])});let $o=(i,r,u)=>u,Ae=Pe({key:null,setSeries:!1,filters:{pub:Wr,sub:Wr},scales:[N,w[1]?w[1].scale:null],match:[Ir,Ir,$o],values:[null,null]},R.sync);if(Ae.match.length==2)Ae.match.push($o);R.sync=Ae;let Yo=Ae.key,Ti=Rs(Yo);function un(i,r,u,a,p,v,S){if(Ae.filters.pub(i,r,u,a,p,v,S))Ti.pub(i,r,u,a,p,v,S)}Ti.sub(n);function xf(i,r,u,a,p,v,S){if(Ae.filters.sub(i,r,u,a,p,v,S))Vl[i](null,r,u,a,p,v,S)}n.pub=xf;function Tf(){Ti.unsub(n),io.delete(n),Xt.clear(),Xi("dppxchange",Yl,Bo),h.remove(),fe?.remove(),ze("destroy")}n.destroy=Tf;function Ei(){if(ze("init",e,t),bo(t||e.data,!1),W[N])vi(N,W[N]);else ri();kn=me.show&&(me.width>0||me.height>0),nl=at=!0,oi(e.width,e.height)}if(w.forEach(So),P.forEach(lf),l)if(l instanceof HTMLElement)l.appendChild(h),Ei();else l(n,Ei);else Ei();return n}je.assign=Pe;je.fmtNum=uo;je.rangeNum=qn;je.rangeLog=Zn;je.rangeAsinh=so;je.orient=yl;je.pxRatio=se;je.join=Ru;je.fmtDate=ao,je.tzDate=qu;je.sync=Rs;{je.addGap=Dc,je.clipGaps=ei;let e=je.paths={points:Gs};e.linear=Bs,e.stepped=Hc,e.bars=Fc,e.spline=Oc}export{zl as Component,Ot as Fragment,Le as Signal,ji as action,Il as batch,Yc as cloneElement,pn as computed,Jc as createContext,er as createElement,Bf as createModel,Zc as createPortal,qc as createRef,je as default,Jt as effect,er as h,Kc as hydrate,Di as isValidElement,Ar as jsx,Ar as jsxs,le as options,Ff as render,Un as signal,Pf as toChildArray,Ul as untracked,ta as useCallback,aa as useComputed,la as useContext,na as useDebugValue,zi as useEffect,ia as useErrorBoundary,oa as useId,ea as useImperativeHandle,Vf as useLayoutEffect,_l as useMemo,pa as useModel,Rf as useReducer,Wi as useRef,qf as useSignal,_a as useSignalEffect,Of as useState};
`,
  "app.js": `import {
  Fragment,
  batch,
  computed,
  default as uPlot,
  jsx,
  jsxs,
  render,
  signal,
  signal as signal2,
  signal as signal3,
  signal as signal4,
  useEffect,
  useId,
  useMemo,
  useRef,
  useSignal,
  useSignalEffect,
} from "./libraries.js";

function PageHead({ title, lead, crumb, children }) {
  const heading = useRef(null);
  useEffect(() => {
    document.title = \`\${title} · Sluice\`;
    const active = document.activeElement;
    if (active === null || active === document.body || active.closest("nav") !== null)
      return;
    heading.current?.focus({ preventScroll: true });
  }, [title]);
  return /* @__PURE__ */ jsxs("div", {
    class: "page-head",
    children: [
      /* @__PURE__ */ jsxs("div", {
        children: [
          crumb && /* @__PURE__ */ jsx("a", {
            class: "crumb",
            href: crumb.href,
            children: crumb.label
          }),
          /* @__PURE__ */ jsx("h1", {
            ref: heading,
            tabIndex: -1,
            children: title
          }),
          lead && /* @__PURE__ */ jsx("p", {
            children: lead
          })
        ]
      }),
      children && /* @__PURE__ */ jsx("div", {
        class: "actions",
        children
      })
    ]
  });
}
function Panel({ title, aside, flush, children }) {
  return /* @__PURE__ */ jsxs("section", {
    class: "panel",
    children: [
      title && /* @__PURE__ */ jsxs("header", {
        children: [
          /* @__PURE__ */ jsx("h2", {
            children: title
          }),
          aside && /* @__PURE__ */ jsx("div", {
            class: "quiet small",
            children: aside
          })
        ]
      }),
      /* @__PURE__ */ jsx("div", {
        class: flush ? "flush" : "body",
        children
      })
    ]
  });
}
function Chip({ tone = "plain", children }) {
  return /* @__PURE__ */ jsx("span", {
    class: \`chip \${tone}\`,
    children
  });
}
function Note({ tone = "plain", children }) {
  return /* @__PURE__ */ jsx("div", {
    class: \`note \${tone}\`,
    role: tone === "bad" ? "alert" : undefined,
    children
  });
}
function Empty({ title, children }) {
  return /* @__PURE__ */ jsxs("div", {
    class: "empty",
    children: [
      /* @__PURE__ */ jsx("h2", {
        children: title
      }),
      children
    ]
  });
}
function Figures({ items }) {
  return /* @__PURE__ */ jsx("dl", {
    class: "figures",
    children: items.map(({ label, value, unit, tone }) => /* @__PURE__ */ jsxs("div", {
      children: [
        /* @__PURE__ */ jsx("dt", {
          children: label
        }),
        /* @__PURE__ */ jsxs("dd", {
          class: tone,
          children: [
            value,
            unit && /* @__PURE__ */ jsxs("small", {
              children: [
                " ",
                unit
              ]
            })
          ]
        })
      ]
    }, label))
  });
}
function Bar({ share, label, warn }) {
  const percent = Math.max(0, Math.min(1, share)) * 100;
  return /* @__PURE__ */ jsx("div", {
    class: \`bar \${warn ? "warn" : ""}\`,
    role: "img",
    "aria-label": label,
    children: /* @__PURE__ */ jsx("span", {
      style: { width: \`\${percent}%\` }
    })
  });
}
function Tabs({ label, items }) {
  return /* @__PURE__ */ jsx("nav", {
    class: "tabs",
    "aria-label": label,
    children: items.map((item) => /* @__PURE__ */ jsx("a", {
      href: item.href,
      "aria-current": item.on ? "page" : undefined,
      children: item.label
    }, item.href))
  });
}

var drawings = {
  overview: "M3 12h4l3-7 4 14 3-7h4",
  brokers: "M4 4h16v6H4zM4 14h16v6H4zM8 7h.01M8 17h.01",
  topics: "M4 6h16M4 12h16M4 18h10",
  groups: "M9 11a3.5 3.5 0 1 0 0-7 3.5 3.5 0 0 0 0 7zM2.5 20c.6-4 3-6 6.5-6s5.900 2 6.500 6M16 4.500a3.500 3.500 0 0 1 0 6.300M18.500 14.800c1.700.9 2.700 2.600 3 5.200",
  flow: "M3 6c7 0 7 6 18 6M3 18c7 0 7-6 18-6M3 12h18",
  quorum: "M12 3l7.800 4.500v9L12 21l-7.800-4.500v-9zM12 12v9M12 12l7.800-4.500M12 12L4.200 7.500",
  manual: "M5 4h11a3 3 0 0 1 3 3v13H8a3 3 0 0 1-3-3zM5 17a3 3 0 0 1 3-3h11M9 8h6",
  laboratory: "M9 3h6M10 3v6l-5.500 9.500A1.700 1.700 0 0 0 6 21h12a1.700 1.700 0 0 0 1.500-2.500L14 9V3M7.500 15h9",
  sun: "M12 8a4 4 0 1 0 0 8 4 4 0 0 0 0-8zM12 2v2.500M12 19.500V22M2 12h2.500M19.500 12H22M5 5l1.700 1.700M17.300 17.300L19 19M5 19l1.700-1.700M17.300 6.700L19 5",
  moon: "M20 14.500A8.500 8.500 0 0 1 9.500 4a8.500 8.500 0 1 0 10.500 10.500z",
  system: "M3 5h18v11H3zM9 20h6M12 16v4"
};
function Icon({ name }) {
  return /* @__PURE__ */ jsx("svg", {
    viewBox: "0 0 24 24",
    width: "18",
    height: "18",
    fill: "none",
    stroke: "currentColor",
    "stroke-width": "1.8",
    "stroke-linecap": "round",
    "stroke-linejoin": "round",
    "aria-hidden": "true",
    children: /* @__PURE__ */ jsx("path", {
      d: drawings[name]
    })
  });
}


var MIN_LONG = -(2n ** 63n);
var MAX_LONG = 2n ** 63n - 1n;
function toLong(value) {
  const wrapped = BigInt.asIntN(64, value);
  const number = Number(wrapped);
  return Number.isSafeInteger(number) ? number : wrapped;
}
function parseLong(text) {
  if (!/^-?\\d{1,30}$/.test(text))
    return null;
  const value = BigInt(text);
  return value === BigInt.asIntN(64, value) ? toLong(value) : null;
}

function sum(numbers) {
  return numbers.reduce((total, one) => total + one, 0);
}

var utf8Decoder = new TextDecoder("utf-8", { ignoreBOM: true });
var utf8Encoder = new TextEncoder;
var REMEMBERED_LENGTH = 64;
var RECENT_COUNT = 256;
var recent = new Array(RECENT_COUNT).fill("");
function decodeUtf8(bytes, from, to) {
  if (to - from > REMEMBERED_LENGTH)
    return utf8Decoder.decode(bytes.subarray(from, to));
  let hash = 0;
  for (let index = from;index < to; index++) {
    const byte = bytes[index];
    if (byte > 127)
      return utf8Decoder.decode(bytes.subarray(from, to));
    hash = Math.imul(hash, 31) + byte | 0;
  }
  const place = (hash ^ hash >>> 8) & RECENT_COUNT - 1;
  const known = recent[place];
  if (isAscii(known, bytes, from, to))
    return known;
  let text = "";
  for (let index = from;index < to; index++)
    text += String.fromCharCode(bytes[index]);
  return recent[place] = text;
}
function isAscii(text, bytes, from, to) {
  if (text.length !== to - from)
    return false;
  for (let index = 0;index < text.length; index++) {
    if (text.charCodeAt(index) !== bytes[from + index])
      return false;
  }
  return true;
}

var MAY_LOSE_PRECISION = /\\d(?:[eE]|\\.(?:\\d*0(?!\\d)|0{6})|[\\d.]{15})|-0(?![\\d.])/;
var { rawJSON } = JSON;

class WrittenNumber {
  text;
  constructor(text) {
    this.text = text;
  }
  toJSON() {
    if (rawJSON === undefined)
      throw new TypeError("this runtime cannot write a number as a text");
    return rawJSON(this.text);
  }
}

class WrittenJson {
  utf8;
  constructor(utf8) {
    this.utf8 = utf8;
  }
  get text() {
    return decodeUtf8(this.utf8, 0, this.utf8.length);
  }
  toJSON() {
    throw NEEDS_PRINTING;
  }
}
var NEEDS_PRINTING = new TypeError("only printExact can write JSON that is a text");
function longOf(value) {
  if (Number.isSafeInteger(value))
    return value;
  if (typeof value === "number")
    return parseLong(String(value));
  if (!(value instanceof WrittenNumber))
    return null;
  const number = Number(value.text);
  const [, whole = "", fraction = "", exponent = 0] = /(\\d+)\\.?(\\d*)(?:e(.+))?/i.exec(value.text) ?? [];
  const hasFraction = /[1-9]/.test((whole + fraction).slice(Math.max(0, whole.length + Number(exponent))));
  return parseLong(value.text) ?? (Number.isSafeInteger(number) && !hasFraction ? number : null);
}
var MAX_NESTING = 512;
function parseExact(text) {
  checkNesting(text);
  return parseDigits(text);
}
function checkNesting(text) {
  if (text.length > MAX_NESTING && isTooDeep(text)) {
    throw new SyntaxError(\`it is nested deeper than \${MAX_NESTING} levels\`);
  }
}
function parseDigits(text) {
  const value = JSON.parse(text);
  return MAY_LOSE_PRECISION.test(text) ? new Parser(text).value() : value;
}

class Parser {
  #text;
  #at = 0;
  constructor(text) {
    this.#text = text;
  }
  value() {
    switch (this.#next()) {
      case "[":
        return this.#list();
      case "{":
        return this.#fields();
      case '"':
        return this.#string();
    }
    WORD.lastIndex = this.#at;
    const word = WORD.exec(this.#text)[0];
    this.#at += word.length;
    const value = JSON.parse(word);
    return typeof value === "number" && String(value) !== word ? new WrittenNumber(word) : value;
  }
  #next() {
    for (;; this.#at++) {
      const character = this.#text[this.#at];
      if (character > " " && character !== "," && character !== ":")
        return character;
    }
  }
  #list() {
    const list = [];
    for (this.#at++;this.#next() !== "]"; )
      list.push(this.value());
    this.#at++;
    return list;
  }
  #fields() {
    const fields = {};
    for (this.#at++;this.#next() !== "}"; )
      setField(fields, this.#string(), this.value());
    this.#at++;
    return fields;
  }
  #string() {
    const from = this.#at;
    this.#at = endOfString(this.#text, from + 1) + 1;
    return JSON.parse(this.#text.slice(from, this.#at));
  }
}
var WORD = /[^,\\]}\\s]+/y;
function setField(target, name, value) {
  if (name !== "__proto__")
    target[name] = value;
  else
    Object.defineProperty(target, name, { value, configurable: true, enumerable: true, writable: true });
}
function printExact(value, indent = 0) {
  try {
    return JSON.stringify(value, null, indent);
  } catch {
    return printed(value, { margin: indent === 0 ? "" : \`
\`, indent: " ".repeat(indent) });
  }
}
function printed(value, layout) {
  if (typeof value === "bigint")
    return String(value);
  if (value instanceof WrittenNumber || value instanceof WrittenJson)
    return value.text;
  if (typeof value !== "object" || value === null)
    return JSON.stringify(value) ?? "null";
  const inner = { ...layout, margin: layout.margin + layout.indent };
  const colon = layout.margin === "" ? ":" : ": ";
  const [open, close] = Array.isArray(value) ? "[]" : "{}";
  const items = Array.isArray(value) ? value.map((one) => printed(one, inner)) : Object.entries(value).filter(([, one]) => one !== undefined).map(([name, one]) => \`\${JSON.stringify(name)}\${colon}\${printed(one, inner)}\`);
  if (items.length === 0)
    return \`\${open}\${close}\`;
  return \`\${open}\${inner.margin}\${items.join(\`,\${inner.margin}\`)}\${layout.margin}\${close}\`;
}
function isTooDeep(text) {
  let depth = 0;
  for (let at = 0;at < text.length; at++) {
    switch (text.charCodeAt(at)) {
      case 34:
        at = endOfString(text, at + 1);
        break;
      case 91:
      case 123:
        if (++depth > MAX_NESTING)
          return true;
        break;
      case 93:
      case 125:
        depth--;
    }
  }
  return false;
}
function endOfString(text, from) {
  for (let at = from;; at++) {
    at = text.indexOf('"', at);
    if (at < 0)
      return text.length;
    let escapes = 0;
    while (text.charCodeAt(at - 1 - escapes) === 92)
      escapes++;
    if (escapes % 2 === 0)
      return at;
  }
}

class ApiError extends Error {
  name = "ApiError";
  status;
  constructor(message, status) {
    super(message);
    this.status = status;
  }
}
function path(...segments) {
  return segments.map((segment) => \`/\${encodeURIComponent(segment)}\`).join("");
}
function here(address) {
  return \`.\${address}\`;
}
async function request(method, address, body, signal) {
  const response = await send(method, address, body, signal);
  const text = await response.text();
  let answer = null;
  try {
    answer = text === "" ? null : parseExact(text);
  } catch {
    if (response.ok)
      throw new ApiError("The answer is not JSON.", response.status);
  }
  if (!response.ok)
    throw new ApiError(refusal(answer, response), response.status);
  return answer;
}
async function send(method, address, body, signal) {
  try {
    return await fetch(here(address), {
      method,
      headers: {
        accept: "application/json",
        ...body === undefined ? {} : { "content-type": "application/json" }
      },
      ...body === undefined ? {} : { body: printExact(body) },
      ...signal === undefined ? {} : { signal }
    });
  } catch (error) {
    if (signal?.aborted)
      throw error;
    throw new ApiError("The broker that serves this page does not answer. Is it running?", 0);
  }
}
function refusal(answer, response) {
  if (answer !== null && typeof answer === "object") {
    const { title, detail } = answer;
    const words = [detail, title].filter((one) => typeof one === "string" && one !== "");
    if (words.length > 0)
      return String(words[0]);
  }
  return \`The broker answered \${response.status} \${response.statusText}.\`;
}

class Speed {
  #intervals;
  #totalsOf;
  #last = null;
  #recent = [];
  #rates = new Map;
  constructor(intervals, totalsOf) {
    this.#intervals = intervals;
    this.#totalsOf = totalsOf;
  }
  get rates() {
    return this.#rates;
  }
  add(atMs, positions) {
    const last = this.#last;
    if (last !== null && atMs <= last.atMs)
      return;
    this.#last = { atMs, positions };
    if (last === null)
      return;
    const moved = new Map;
    for (const [name, value] of positions) {
      const before = last.positions.get(name);
      if (before === undefined)
        continue;
      for (const total of this.#totalsOf(name)) {
        moved.set(total, (moved.get(total) ?? 0) + Math.max(0, value - before));
      }
    }
    const interval = { seconds: (atMs - last.atMs) / 1000, moved };
    this.#recent = [...this.#recent, interval].slice(-this.#intervals);
    this.#rates = new Map([...moved.keys()].map((name) => [name, this.#average(name)]));
  }
  reset() {
    this.#last = null;
    this.#recent = [];
    this.#rates = new Map;
  }
  #average(name) {
    let moved = 0;
    let seconds = 0;
    for (const interval of this.#recent) {
      const one = interval.moved.get(name);
      if (one === undefined)
        continue;
      moved += one;
      seconds += interval.seconds;
    }
    return seconds === 0 ? 0 : moved / seconds;
  }
}

var KEPT_S = 3600;
var FINE_AGE_S = 300;
var COARSE_INTERVAL_S = 10;
var CAPACITY = 1000;
var SMOOTHING = { ends: 3, groups: 5 };

class History {
  times = [];
  #series = new Map;
  #gapMs;
  #maxSeries;
  #written;
  #read;
  constructor({ gapMs, smoothing = SMOOTHING, maxSeries = Infinity }) {
    this.#gapMs = gapMs;
    this.#maxSeries = maxSeries;
    this.#written = new Speed(smoothing.ends, seriesOfPartition);
    this.#read = new Speed(smoothing.groups, seriesOfReader);
  }
  series(name) {
    return this.#series.get(name) ?? this.times.map(() => null);
  }
  latest(name) {
    return this.#series.get(name)?.at(-1) ?? null;
  }
  add(layout, pulse) {
    const lastSeconds = this.times.at(-1);
    const seconds = pulse.atMs / 1000;
    if (lastSeconds !== undefined && seconds <= lastSeconds)
      return;
    if (lastSeconds !== undefined && pulse.atMs - lastSeconds * 1000 > this.#maxGapMs) {
      this.#push(lastSeconds + 1, new Map);
      this.#written.reset();
      this.#read.reset();
    }
    const ends = endsOf(layout, pulse);
    const sample = gaugesOf(pulse, ends);
    if (ends.size > 0)
      this.#written.add(pulse.offsetsAtMs, ends);
    if (pulse.groups === null)
      this.#keep("lag:", sample);
    else
      this.#read.add(pulse.atMs, readsOf(pulse.groups));
    if (ends.size > 0 && this.#written.rates.size === 0)
      this.#keep("in", sample);
    if (ends.size > 0 && this.#read.rates.size === 0)
      this.#keep("out", sample);
    const moving = ends.size > 0 ? [...this.#written.rates, ...this.#read.rates] : [];
    for (const [name, rate] of moving)
      sample.set(name, rate);
    for (const [place, end] of ends)
      sample.set(\`end:\${place}\`, end);
    this.#push(seconds, sample);
  }
  get past() {
    const drawn = [...this.#series].filter(([name]) => !isOfPartition(name));
    return {
      times: [...this.times],
      series: Object.fromEntries(drawn.map(([name, all]) => [name, [...all]]))
    };
  }
  fill({ times, series }) {
    const end = times.at(-1);
    if (end === undefined)
      return;
    const from = this.times.findIndex((time) => time > end);
    const newer = from < 0 ? this.times.length : from;
    const before = new Map([...this.#series].map(([name, values]) => [name, values.slice(newer)]));
    this.times.splice(0, newer, ...times);
    this.#series.clear();
    for (const name of new Set([...Object.keys(series), ...before.keys()])) {
      const own = before.get(name) ?? this.times.slice(times.length).map(() => null);
      this.#series.set(name, [...series[name] ?? times.map(() => null), ...own]);
    }
    if (from >= 0)
      return;
    this.#written.reset();
    this.#read.reset();
  }
  get #maxGapMs() {
    const [before, last] = this.times.slice(-2);
    const usualMs = last === undefined ? 0 : (last - before) * 1500;
    return Math.max(this.#gapMs, Math.min(usualMs, COARSE_INTERVAL_S * 1500));
  }
  ageOf(topic, partition, offset) {
    const ends = this.series(\`end:\${topic}/\${partition}\`);
    const now = this.times.at(-1) ?? 0;
    for (let index = ends.length - 1;index >= 0; index--) {
      const end = ends[index];
      if (typeof end === "number" && end <= offset)
        return (now - this.times[index]) * 1000;
    }
    return null;
  }
  #keep(beginning, sample) {
    for (const [name, values] of this.#series) {
      const last = values.at(-1);
      if (name.startsWith(beginning) && typeof last === "number")
        sample.set(name, last);
    }
  }
  #push(seconds, sample) {
    this.times.push(seconds);
    for (const name of sample.keys()) {
      const places = name.startsWith("end:") || isOfPartition(name) ? this.#maxSeries / 2 : this.#maxSeries;
      if (this.#series.has(name) || this.#series.size >= places)
        continue;
      this.#series.set(name, this.times.slice(1).map(() => null));
    }
    for (const [name, values] of this.#series)
      values.push(sample.get(name) ?? null);
    while (this.times[0] < seconds - KEPT_S || this.times.length > CAPACITY)
      this.#remove(0);
    this.#thin(seconds - FINE_AGE_S);
    for (const [name, values] of this.#series) {
      if (values.at(-1) === null && values.every((value) => value === null))
        this.#series.delete(name);
    }
  }
  #thin(oldSeconds) {
    const old = this.times.findLastIndex((time) => time <= oldSeconds);
    if (old < 1 || this.times[old] - this.times[old - 1] > COARSE_INTERVAL_S - 0.5)
      return;
    for (const values of this.#series.values()) {
      if (values[old] !== null)
        return this.#remove(old);
    }
  }
  #remove(index) {
    this.times.splice(index, 1);
    for (const values of this.#series.values())
      values.splice(index, 1);
  }
}
function isOfPartition(name) {
  return name.startsWith("in:") && name.includes("/");
}
function endsOf({ topics, version }, pulse) {
  const ends = new Map;
  if (pulse.offsets === null || pulse.version !== version)
    return ends;
  for (const [index, { name }] of topics.entries()) {
    for (const [partition, end] of (pulse.offsets[index]?.ends ?? []).entries()) {
      if (end >= 0)
        ends.set(\`\${name}/\${partition}\`, end);
    }
  }
  return ends;
}
function readsOf(groups) {
  return new Map(groups.flatMap(({ groupId, committed }) => committed.map(({ topic, partition, offset }) => [\`\${topic}/\${partition}/\${groupId}\`, offset])));
}
function seriesOfPartition(place) {
  const topic = place.slice(0, place.indexOf("/"));
  const own = [\`in:\${topic}\`, \`in:\${place}\`];
  return topic.startsWith("__") ? own : ["in", ...own];
}
function seriesOfReader(place) {
  const [topic = "", , ...group] = place.split("/");
  const groupId = group.join("/");
  return ["out", \`out:\${groupId}\`, \`out:\${topic}>\${groupId}\`];
}
function gaugesOf({ local, quorum, groups }, ends) {
  const sample = new Map;
  const put = (name, value) => {
    if (value !== null && value !== undefined)
      sample.set(name, value);
  };
  if (local !== null && local.windowMs > 0) {
    put("bytesIn", local.totals.bytesInPerSecond);
    put("bytesOut", local.totals.bytesOutPerSecond);
    for (const api of ["produce", "fetch"]) {
      put(\`\${api}P50\`, local[api].p50Ms);
      put(\`\${api}P99\`, local[api].p99Ms);
    }
  }
  for (const { id, lag } of quorum?.replicas ?? [])
    put(\`quorumLag:\${id}\`, lag);
  for (const { groupId, committed } of groups ?? []) {
    const lags = committed.map(({ topic, partition, offset }) => Math.max(0, (ends.get(\`\${topic}/\${partition}\`) ?? offset) - offset));
    if (lags.length > 0)
      put(\`lag:\${groupId}\`, lags.reduce((sum, lag) => sum + lag, 0));
  }
  return sample;
}

var connection = signal("connecting");
var session = signal({ demo: false });
var layout = signal(null);
var pulse = signal(null);
var groups = signal(null);
var endsOfGroups = signal(new Map);
var storage = signal(null);
var GAP_MS = 3500;
var transactions = signal([]);
var history = new History({ gapMs: GAP_MS });
var beat = signal(0);
function latestRate(series) {
  return history.latest(series) ?? 0;
}
var HIDDEN_MS = 20000;
var SILENCE_MS = 5000;
var RETRY_MS = 1000;
var FIRST_RETRY_MS = 50;
var source = null;
var failures = 0;
var hiding;
function open() {
  source?.close();
  const stream = source = new EventSource(here("/dashboard/events"));
  stream.addEventListener("layout", (event) => {
    layout.value = JSON.parse(event.data);
  });
  const giveUp = () => {
    clearTimeout(silence);
    stream.close();
    if (source !== stream)
      return;
    source = null;
    const isFirst = failures++ === 0;
    if (!isFirst)
      connection.value = "lost";
    const waitMs = isFirst ? FIRST_RETRY_MS : RETRY_MS;
    setTimeout(() => source === null && document.visibilityState === "visible" && open(), waitMs);
  };
  let silence = setTimeout(giveUp, SILENCE_MS);
  stream.addEventListener("pulse", (event) => {
    clearTimeout(silence);
    silence = setTimeout(giveUp, SILENCE_MS);
    takePulse(JSON.parse(event.data));
  });
  stream.onerror = giveUp;
}
function takePulse(next) {
  failures = 0;
  batch(() => {
    connection.value = "live";
    if (next.groups !== null) {
      groups.value = next.groups;
      if (layout.value !== null)
        endsOfGroups.value = endsOf(layout.value, next);
    }
    if (next.storage !== null)
      storage.value = next.storage;
    transactions.value = next.transactions ?? transactions.value;
    pulse.value = next;
    if (layout.value !== null)
      history.add(layout.value, next);
    beat.value++;
  });
}
function startLive() {
  open();
  loadPast();
  document.addEventListener("visibilitychange", () => {
    clearTimeout(hiding);
    if (document.visibilityState === "visible") {
      if (source === null) {
        open();
        loadPast();
      }
      return;
    }
    hiding = setTimeout(() => {
      source?.close();
      source = null;
    }, HIDDEN_MS);
  });
}
async function loadPast() {
  try {
    const response = await fetch(here("/dashboard/history"));
    if (!response.ok)
      return;
    history.fill(await response.json());
    beat.value++;
  } catch {}
}
async function loadSession() {
  try {
    const response = await fetch(here("/dashboard/session"));
    if (response.ok)
      session.value = await response.json();
  } catch {}
}

function parseRoute(fragment) {
  const [path = "", ...query] = fragment.replace(/^#?\\/?/, "").split("?");
  const segments = path.split("/").filter((segment) => segment !== "").map(decode);
  return { path: segments, query: new URLSearchParams(query.join("?")) };
}
function decode(segment) {
  try {
    return decodeURIComponent(segment);
  } catch {
    return segment;
  }
}
function hrefOf(path, query = {}) {
  const search = new URLSearchParams(query).toString();
  return \`#/\${path.map((segment) => encodeURIComponent(segment)).join("/")}\${search === "" ? "" : \`?\${search}\`}\`;
}
var route = signal2(parseRoute(globalThis.location?.hash ?? ""));
var visits = signal2(0);
function followLocation() {
  addEventListener("hashchange", () => {
    route.value = parseRoute(location.hash);
    visits.value++;
  });
}
function goTo(path) {
  location.hash = hrefOf(path);
}
function noteInAddress(values) {
  const { path, query: before } = route.peek();
  const query = new URLSearchParams(before);
  for (const [name, value] of Object.entries(values)) {
    if (value === null)
      query.delete(name);
    else
      query.set(name, value);
  }
  if (query.toString() === before.toString())
    return;
  globalThis.history.replaceState(null, "", hrefOf(path, Object.fromEntries(query)));
  route.value = { path, query };
}
function useAddress(name, usual = "") {
  return useNoted(name, usual, { read: (text) => text ?? usual, write: (value) => value });
}
function useAddressFlag(name) {
  return useNoted(name, false, { read: (text) => text !== null, write: () => "yes" });
}
function useNoted(name, usual, { read, write }) {
  const value = useSignal(read(route.peek().query.get(name)));
  useSignalEffect(() => {
    value.value = read(route.value.query.get(name));
  });
  useSignalEffect(() => noteInAddress({ [name]: value.value === usual ? null : write(value.value) }));
  return value;
}

var KEY = "sluice.theme";
function stored() {
  try {
    const value = localStorage.getItem(KEY);
    return value === "light" || value === "dark" ? value : "system";
  } catch {
    return "system";
  }
}
var theme = signal3("system");
var colours = signal3(0);
function chooseTheme(next) {
  theme.value = next;
  if (next === "system")
    delete document.documentElement.dataset["theme"];
  else
    document.documentElement.dataset["theme"] = next;
  try {
    if (next === "system")
      localStorage.removeItem(KEY);
    else
      localStorage.setItem(KEY, next);
  } catch {}
  colours.value++;
}
function startTheme() {
  chooseTheme(stored());
  matchMedia("(prefers-color-scheme: dark)").addEventListener("change", () => colours.value++);
}
function colour(name) {
  return getComputedStyle(document.documentElement).getPropertyValue(name).trim();
}


var UNITS = ["B", "KiB", "MiB", "GiB", "TiB", "PiB"];
function humanBytes(bytes) {
  let value = bytes;
  let unit = 0;
  while (value >= 1024 && unit < UNITS.length - 1) {
    value /= 1024;
    unit++;
  }
  return \`\${value < 10 && unit > 0 ? value.toFixed(1) : Math.round(value)} \${UNITS[unit]}\`;
}

var whole = new Intl.NumberFormat("en", { maximumFractionDigits: 0 });
var short = new Intl.NumberFormat("en", { notation: "compact", maximumSignificantDigits: 3 });
var UNKNOWN = "–";
function count(value) {
  return value === null || value === undefined || value < 0 ? UNKNOWN : whole.format(value);
}
function compact(value) {
  if (value === null || value === undefined || !Number.isFinite(value))
    return UNKNOWN;
  return short.format(value);
}
function bytes(value) {
  if (value === null || value === undefined || value < 0 || !Number.isFinite(value))
    return UNKNOWN;
  return humanBytes(value);
}
function byteRate(value) {
  const text = bytes(value);
  return text === UNKNOWN ? text : \`\${text}/s\`;
}
function rate(value) {
  const text = compact(value);
  return text === UNKNOWN ? text : \`\${text}/s\`;
}
var longUnits = [
  { name: "d", ms: 86400000, rest: { name: "h", ms: 3600000 } },
  { name: "h", ms: 3600000, rest: { name: "min", ms: 60000 } },
  { name: "min", ms: 60000, rest: { name: "s", ms: 1000 } }
];
function duration(ms) {
  if (ms === null || ms === undefined || ms < 0 || !Number.isFinite(ms))
    return UNKNOWN;
  if (ms < 1)
    return \`\${Number(ms.toPrecision(2))} ms\`;
  if (ms < 10)
    return \`\${ms.toFixed(1)} ms\`;
  if (ms < 1000)
    return \`\${Math.round(ms)} ms\`;
  if (ms < 60000)
    return \`\${Number((ms / 1000).toFixed(1))} s\`;
  for (const { name, ms: unitMs, rest } of longUnits) {
    const rounded = Math.round(ms / rest.ms) * rest.ms;
    if (rounded < unitMs)
      continue;
    const more = Math.floor(rounded % unitMs / rest.ms);
    return \`\${Math.floor(rounded / unitMs)} \${name}\${more === 0 ? "" : \` \${more} \${rest.name}\`}\`;
  }
  return "1 min";
}
function digitsBehindMs(value) {
  if (value >= 1000000000000000000)
    return 6;
  return value >= 1000000000000000 && value < 10000000000000000 ? 3 : 0;
}
function timestamp(value) {
  if (value === null || value === undefined || value < 0)
    return UNKNOWN;
  const digits = digitsBehindMs(value);
  const whole = String(BigInt(value));
  const at = new Date(Number(whole.slice(0, whole.length - digits)));
  if (Number.isNaN(at.getTime()))
    return whole;
  const day = \`\${at.getFullYear()}-\${padded(at.getMonth() + 1)}-\${padded(at.getDate())}\`;
  return \`\${day} \${clock(at)}.\${padded(at.getMilliseconds(), 3)}\${whole.slice(whole.length - digits)}\`;
}
function clock(at) {
  return [at.getHours(), at.getMinutes(), at.getSeconds()].map((part) => padded(part)).join(":");
}
function padded(part, width = 2) {
  return String(part).padStart(width, "0");
}
function plural(amount, one, many = \`\${one}s\`) {
  return \`\${whole.format(amount)} \${amount === 1 ? one : many}\`;
}

var topicViews = computed(() => topicsOf(layout.value, pulse.value, storage.value));
var brokerViews = computed(() => brokersOf(layout.value, pulse.value, storage.value));
var groupViews = computed(() => groupsOf(groups.value, endsOfGroups.value));
var topicShapes = computed(() => topicsOf(layout.value, null, null));
var partitionShapes = computed(() => topicShapes.value.flatMap(({ partitions }) => partitions));
function healthOf({ leader, isr, replicas }, minIsr) {
  if (leader < 0)
    return "offline";
  if (isr.length < Math.min(minIsr, replicas.length))
    return "under-min-isr";
  return isr.length < replicas.length ? "under-replicated" : "well";
}
function topicsOf(known, now, disks) {
  if (known === null)
    return [];
  const replicas = new Map(disks?.replicas.map((one) => [\`\${one.topic}/\${one.partition}/\${one.broker}\`, one]));
  const offsets = now?.version === known.version ? now.offsets : null;
  return known.topics.map((topic, index) => {
    const { starts = [], ends = [] } = offsets?.[index] ?? {};
    const partitions = topic.partitions.map((partition, number) => {
      const leading = replicas.get(\`\${topic.name}/\${number}/\${partition.leader}\`);
      return {
        ...partition,
        topic: topic.name,
        index: number,
        start: starts[number] ?? -1,
        end: ends[number] ?? -1,
        sizeBytes: leading?.sizeBytes ?? -1,
        remote: leading?.remote ?? null,
        health: healthOf(partition, topic.minInsyncReplicas)
      };
    });
    return viewOf(topic, partitions);
  });
}
function viewOf({ name, isInternal }, partitions) {
  const sum = (value) => partitions.reduce((total, one) => total + Math.max(0, value(one)), 0);
  return {
    name,
    isInternal,
    replication: Math.max(0, ...partitions.map(({ replicas }) => replicas.length)),
    records: sum(({ start, end }) => end - Math.max(0, start)),
    sizeBytes: sum(({ sizeBytes }) => sizeBytes),
    partitions
  };
}
function brokersOf(known, now, disks) {
  if (known === null)
    return [];
  const voters = new Set((now?.quorum?.replicas ?? []).filter(({ isVoter }) => isVoter).map(({ id }) => id));
  const partitions = known.topics.flatMap(({ isInternal, partitions }) => partitions.map((partition) => ({ ...partition, isInternal })));
  return known.brokers.map((broker) => {
    const { id } = broker;
    const here = partitions.filter(({ replicas }) => replicas.includes(id));
    const led = here.filter(({ leader }) => leader === id);
    const own = (disks?.replicas ?? []).filter((replica) => replica.broker === id);
    return {
      ...broker,
      leaders: led.filter(({ isInternal }) => !isInternal).length,
      replicas: here.filter(({ isInternal }) => !isInternal).length,
      internalLeaders: led.filter(({ isInternal }) => isInternal).length,
      internalReplicas: here.filter(({ isInternal }) => isInternal).length,
      outOfSync: here.filter(({ isr }) => !isr.includes(id)).length,
      dataBytes: own.length === 0 ? -1 : own.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0),
      isVoter: voters.has(id),
      isActiveController: now?.quorum?.leaderId === id,
      isServingPage: known.nodeId === id
    };
  });
}
function groupsOf(known, ends) {
  return (known ?? []).map((group) => ({
    ...group,
    lag: group.committed.reduce((sum, { topic, partition, offset }) => {
      const end = ends.get(\`\${topic}/\${partition}\`) ?? offset;
      return sum + Math.max(0, end - offset);
    }, 0),
    topics: [...new Set(group.committed.map(({ topic }) => topic))].sort()
  }));
}
function withInternal(one, things) {
  const internal = things.filter(({ isInternal }) => isInternal).length;
  return \`\${plural(things.length - internal, one)}\${internal === 0 ? "" : \` and \${count(internal)} internal\`}\`;
}
var isStale = computed(() => connection.value === "lost" || pulse.value !== null && pulse.value.quorum === null);
var troubles = computed(() => {
  const found = [];
  const partitions = partitionShapes.value;
  const number = (health) => partitions.filter((one) => one.health === health).length;
  const say = (tone, amount, one, many) => {
    if (amount > 0)
      found.push({ tone, text: plural(amount, one, many), href: "#/brokers" });
  };
  say("bad", number("offline"), "partition has no leader", "partitions have no leader");
  say("bad", number("under-min-isr"), "partition refuses acks=all", "partitions refuse acks=all");
  if (pulse.value !== null && pulse.value.quorum === null) {
    found.push({ tone: "bad", text: "no controller answers", href: "#/quorum" });
  }
  const fenced = brokerViews.value.filter(({ isFenced }) => isFenced).length;
  say("warn", fenced, "broker is fenced", "brokers are fenced");
  const behind = number("under-replicated");
  say("warn", behind, "partition lacks in-sync replicas", "partitions lack in-sync replicas");
  return found;
});

var places = [
  { path: "", label: "Overview", icon: "overview" },
  { path: "brokers", label: "Brokers", icon: "brokers" },
  { path: "topics", label: "Topics", icon: "topics" },
  { path: "groups", label: "Groups", icon: "groups" },
  { path: "flow", label: "Flow", icon: "flow" },
  { path: "quorum", label: "Quorum", icon: "quorum" },
  { path: "manual", label: "Manual", icon: "manual" }
];
var laboratory = { path: "laboratory", label: "Lab", icon: "laboratory" };
var nextTheme = { system: "light", light: "dark", dark: "system" };
var themeIcons = { system: "system", light: "sun", dark: "moon" };
function ThemeButton() {
  const now = theme.value;
  return /* @__PURE__ */ jsx("button", {
    type: "button",
    class: "button compact",
    "aria-label": \`Colours: \${now}. Change to \${nextTheme[now]}\`,
    title: \`Colours: \${now}\`,
    onClick: () => chooseTheme(nextTheme[now]),
    children: /* @__PURE__ */ jsx(Icon, {
      name: themeIcons[now]
    })
  });
}
function Navigation() {
  const [current = ""] = route.value.path;
  const shown = session.value.demo ? [...places, laboratory] : places;
  return /* @__PURE__ */ jsx("nav", {
    class: "nav",
    "aria-label": "Screens",
    children: /* @__PURE__ */ jsx("ul", {
      children: shown.map(({ path, label, icon }) => /* @__PURE__ */ jsx("li", {
        children: /* @__PURE__ */ jsxs("a", {
          href: \`#/\${path}\`,
          "aria-current": current === path ? "page" : undefined,
          children: [
            /* @__PURE__ */ jsx(Icon, {
              name: icon
            }),
            label
          ]
        })
      }, path))
    })
  });
}
function Verdict() {
  if (connection.value === "lost")
    return /* @__PURE__ */ jsx(Chip, {
      tone: "warn",
      children: "No connection"
    });
  if (connection.value === "connecting")
    return /* @__PURE__ */ jsx(Chip, {
      children: "Connecting"
    });
  const [worst] = troubles.value;
  if (worst === undefined)
    return /* @__PURE__ */ jsx(Chip, {
      tone: "good",
      children: "All well"
    });
  return /* @__PURE__ */ jsx(Chip, {
    tone: worst.tone,
    children: worst.tone === "bad" ? "Trouble" : "Degraded"
  });
}
function StaleNote() {
  if (!isStale.value)
    return null;
  return /* @__PURE__ */ jsx("div", {
    class: "lost",
    role: "status",
    children: connection.value === "lost" ? "No broker answers; what you see is how it was. Trying again every second." : "No controller leads the cluster: who serves and who leads is shown as it last was, and nothing of it can change."
  });
}
function Frame({ children }) {
  return /* @__PURE__ */ jsxs("div", {
    class: "frame",
    children: [
      /* @__PURE__ */ jsx("a", {
        class: "skip",
        href: "#content",
        onClick: (event) => {
          event.preventDefault();
          document.querySelector("h1")?.focus();
        },
        children: "Skip to the content"
      }),
      /* @__PURE__ */ jsxs("div", {
        class: "side",
        children: [
          /* @__PURE__ */ jsxs("a", {
            class: "brand",
            href: "#/",
            children: [
              /* @__PURE__ */ jsx("img", {
                src: document.querySelector('link[rel="icon"]')?.href ?? "",
                alt: ""
              }),
              "Sluice"
            ]
          }),
          /* @__PURE__ */ jsx(Navigation, {}),
          /* @__PURE__ */ jsxs("footer", {
            children: [
              /* @__PURE__ */ jsx("span", {
                role: "status",
                children: /* @__PURE__ */ jsx(Verdict, {})
              }),
              /* @__PURE__ */ jsx("span", {
                class: "of-cluster",
                children: layout.value === null ? "" : \`Sluice \${layout.value.software}, by broker \${layout.value.nodeId}\`
              }),
              /* @__PURE__ */ jsx("span", {
                children: /* @__PURE__ */ jsx(ThemeButton, {})
              })
            ]
          })
        ]
      }),
      /* @__PURE__ */ jsxs("main", {
        class: "main",
        id: "content",
        children: [
          /* @__PURE__ */ jsx(StaleNote, {}),
          children
        ]
      })
    ]
  });
}

function Field({ id, label, hint, class: look = "", children }) {
  return /* @__PURE__ */ jsxs("div", {
    class: \`field \${look}\`,
    children: [
      /* @__PURE__ */ jsx("label", {
        for: id,
        children: label
      }),
      children,
      hint && /* @__PURE__ */ jsx("span", {
        class: "hint",
        id: \`\${id}-hint\`,
        children: hint
      })
    ]
  });
}
function TextField({ label, value, hint, class: look, type = "text", ...input }) {
  const id = useId();
  return /* @__PURE__ */ jsx(Field, {
    id,
    label,
    hint,
    class: look,
    children: /* @__PURE__ */ jsx("input", {
      ...input,
      type,
      id,
      class: "input",
      value: value.value,
      step: 1,
      autocomplete: "off",
      spellcheck: false,
      "aria-describedby": hint && \`\${id}-hint\`,
      onInput: (event) => value.value = event.currentTarget.value
    })
  });
}
function TextArea({ value, placeholder, ...field }) {
  const id = useId();
  return /* @__PURE__ */ jsx(Field, {
    ...field,
    id,
    children: /* @__PURE__ */ jsx("textarea", {
      id,
      class: "input",
      spellcheck: false,
      value: value.value,
      placeholder,
      "aria-describedby": field.hint && \`\${id}-hint\`,
      onInput: (event) => value.value = event.currentTarget.value
    })
  });
}
function Choice({ value, options, ...field }) {
  const id = useId();
  return /* @__PURE__ */ jsx(Field, {
    ...field,
    id,
    children: /* @__PURE__ */ jsx("select", {
      id,
      class: "input",
      value: value.value,
      onChange: (event) => value.value = event.currentTarget.value,
      children: options.map(([one, text]) => /* @__PURE__ */ jsx("option", {
        value: one,
        children: text
      }, one))
    })
  });
}
function Check({ label, value }) {
  return /* @__PURE__ */ jsxs("label", {
    class: "check",
    children: [
      /* @__PURE__ */ jsx("input", {
        type: "checkbox",
        checked: value.value,
        onChange: (event) => value.value = event.currentTarget.checked
      }),
      label
    ]
  });
}

var roles = { leader: "leads", "in-sync": "in sync", behind: "not in sync" };
function roleOf({ leader, isr }, broker) {
  if (leader === broker)
    return "leader";
  return isr.includes(broker) ? "in-sync" : "behind";
}
function Gate({ partition, broker, children }) {
  const role = roleOf(partition, broker);
  const title = \`\${partition.topic}-\${partition.index}: broker \${broker} \${roles[role]}\`;
  return /* @__PURE__ */ jsx("span", {
    class: \`gate \${role}\`,
    title,
    children
  });
}

function Table({ label, heads, class: look, children }) {
  return /* @__PURE__ */ jsx("div", {
    class: "scroll",
    role: "region",
    "aria-label": label,
    tabIndex: 0,
    children: /* @__PURE__ */ jsxs("table", {
      class: look,
      children: [
        heads && /* @__PURE__ */ jsx("thead", {
          children: /* @__PURE__ */ jsx("tr", {
            children: heads
          })
        }),
        /* @__PURE__ */ jsx("tbody", {
          children
        })
      ]
    })
  });
}
function headsOf(columns) {
  return columns.map(({ head, class: look, isHeadHidden }) => /* @__PURE__ */ jsx("th", {
    class: look,
    children: isHeadHidden ? /* @__PURE__ */ jsx("span", {
      class: "hidden",
      children: head
    }) : head
  }, head));
}
function ColumnTable({ label, class: look, rows, keyOf, columns, heads = headsOf(columns) }) {
  return /* @__PURE__ */ jsx(Table, {
    label,
    class: look,
    heads,
    children: rows.map((row) => /* @__PURE__ */ jsx("tr", {
      children: columns.map(({ head, class: look, cell }) => /* @__PURE__ */ jsx("td", {
        class: look,
        children: cell(row)
      }, head))
    }, keyOf(row)))
  });
}
function SortedTable({ rows, columns, order, most = Infinity, ...others }) {
  const chosen = useAddress("sort", order);
  const isDown = chosen.value.startsWith("-");
  const by = columns.find(({ id }) => id === chosen.value.replace(/^-/, "")) ?? columns[0];
  const sorted = rows.toSorted((a, b) => (isDown ? -1 : 1) * compare(by.value(a), by.value(b)));
  const heads = columns.map((column) => {
    const isOn = column === by;
    const isNextDown = isOn ? !isDown : column.class === "number";
    return /* @__PURE__ */ jsx("th", {
      class: column.class,
      "aria-sort": isOn ? isDown ? "descending" : "ascending" : "none",
      children: /* @__PURE__ */ jsx("button", {
        type: "button",
        class: "sort",
        "data-on": isOn ? isDown ? "down" : "up" : undefined,
        onClick: () => chosen.value = isNextDown ? \`-\${column.id}\` : column.id,
        children: column.head
      })
    }, column.id);
  });
  const shown = columns.map(({ value, cell = value, ...column }) => ({ ...column, cell }));
  return /* @__PURE__ */ jsx(ColumnTable, {
    ...others,
    rows: sorted.slice(0, most),
    columns: shown,
    heads
  });
}
function compare(a, b) {
  return a < b ? -1 : a > b ? 1 : 0;
}

var MAX_TOPICS = 100;
function Gates({ topic, broker }) {
  const partitions = topic.partitions.filter(({ replicas }) => replicas.includes(broker));
  const byRole = Map.groupBy(partitions, (partition) => roleOf(partition, broker));
  const summary = [...byRole].map(([role, { length }]) => \`\${length} \${roles[role]}\`).join(", ");
  return /* @__PURE__ */ jsx("span", {
    class: "gates",
    role: "img",
    "aria-label": summary === "" ? "none" : summary,
    children: partitions.map((partition) => /* @__PURE__ */ jsx(Gate, {
      partition,
      broker,
      children: partition.index
    }, partition.index))
  });
}
function PartitionMap() {
  const internal = useAddressFlag("internal");
  const troubled = useAddressFlag("trouble");
  const brokers = brokerViews.value;
  const topics = topicShapes.value.filter(({ isInternal, partitions }) => (internal.value || !isInternal) && (!troubled.value || partitions.some(({ health }) => health !== "well")));
  return /* @__PURE__ */ jsxs(Panel, {
    title: "Partitions on brokers",
    flush: true,
    aside: /* @__PURE__ */ jsxs("span", {
      class: "row",
      children: [
        /* @__PURE__ */ jsx(Check, {
          label: "Internal",
          value: internal
        }),
        /* @__PURE__ */ jsx(Check, {
          label: "Only problems",
          value: troubled
        })
      ]
    }),
    children: [
      /* @__PURE__ */ jsxs("div", {
        class: "legend map-legend",
        children: [
          /* @__PURE__ */ jsxs("span", {
            children: [
              /* @__PURE__ */ jsx("span", {
                class: "gate leader",
                children: "0"
              }),
              " leads"
            ]
          }),
          /* @__PURE__ */ jsxs("span", {
            children: [
              /* @__PURE__ */ jsx("span", {
                class: "gate in-sync",
                children: "0"
              }),
              " follows, in sync"
            ]
          }),
          /* @__PURE__ */ jsxs("span", {
            children: [
              /* @__PURE__ */ jsx("span", {
                class: "gate behind",
                children: "0"
              }),
              " behind or away"
            ]
          }),
          /* @__PURE__ */ jsxs("span", {
            children: [
              /* @__PURE__ */ jsx("span", {
                class: "gate offline",
                children: "0"
              }),
              " no leader"
            ]
          })
        ]
      }),
      topics.length === 0 ? /* @__PURE__ */ jsx(Empty, {
        title: troubled.value ? "No partition is in trouble" : "No topics yet",
        children: !internal.value && /* @__PURE__ */ jsx("p", {
          class: "quiet",
          children: 'Internal topics are shown when "Internal" is ticked.'
        })
      }) : /* @__PURE__ */ jsx(ColumnTable, {
        label: "Partitions on brokers",
        class: "map",
        rows: topics.slice(0, MAX_TOPICS),
        keyOf: ({ name }) => name,
        columns: [
          { head: "Topic", cell: ({ name }) => /* @__PURE__ */ jsx("a", {
            href: hrefOf(["topics", name]),
            children: name
          }) },
          ...brokers.map(({ id, isFenced }) => ({
            head: \`Broker \${id}\${isFenced ? " (fenced)" : ""}\`,
            cell: (topic) => /* @__PURE__ */ jsx(Gates, {
              topic,
              broker: id
            })
          })),
          { head: "No leader", cell: (topic) => /* @__PURE__ */ jsx(Orphans, {
            topic
          }) }
        ]
      })
    ]
  });
}
function Orphans({ topic }) {
  const orphans = topic.partitions.filter(({ leader }) => leader < 0);
  if (orphans.length === 0)
    return /* @__PURE__ */ jsx("span", {
      class: "quiet",
      children: "none"
    });
  return /* @__PURE__ */ jsx("span", {
    class: "gates",
    role: "img",
    "aria-label": \`\${plural(orphans.length, "partition")} without leader\`,
    children: orphans.map(({ index }) => /* @__PURE__ */ jsx("span", {
      class: "gate offline",
      children: index
    }, index))
  });
}

var NO_RACK = "No rack";
function BrokerState({ broker: { isFenced, isStopping } }) {
  if (isFenced)
    return /* @__PURE__ */ jsx(Chip, {
      tone: "bad",
      children: "Fenced"
    });
  if (isStopping)
    return /* @__PURE__ */ jsx(Chip, {
      tone: "warn",
      children: "Leaving"
    });
  return /* @__PURE__ */ jsx(Chip, {
    tone: "good",
    children: "Serves"
  });
}
function Disks({ broker: { id, dataBytes } }) {
  const disks = (storage.value?.disks ?? []).filter((one) => one.broker === id && one.totalBytes > 0);
  return /* @__PURE__ */ jsxs("div", {
    class: "disks quiet small",
    children: [
      /* @__PURE__ */ jsxs("span", {
        children: [
          bytes(dataBytes),
          " of logs"
        ]
      }),
      disks.map(({ path, totalBytes, usableBytes }) => {
        const words = \`\${bytes(usableBytes)} available of \${bytes(totalBytes)}\`;
        const taken = 1 - usableBytes / totalBytes;
        return /* @__PURE__ */ jsxs("div", {
          title: path,
          children: [
            /* @__PURE__ */ jsx(Bar, {
              share: taken,
              warn: taken > 0.85,
              label: words
            }),
            /* @__PURE__ */ jsxs("span", {
              children: [
                disks.length > 1 && /* @__PURE__ */ jsx("code", {
                  children: path
                }),
                " ",
                words
              ]
            })
          ]
        }, path);
      })
    ]
  });
}
function Partitions({ label, own, internal }) {
  return /* @__PURE__ */ jsxs("div", {
    children: [
      /* @__PURE__ */ jsx("dt", {
        children: label
      }),
      /* @__PURE__ */ jsxs("dd", {
        children: [
          count(own),
          internal > 0 && /* @__PURE__ */ jsxs("small", {
            title: "of internal topics",
            children: [
              "and ",
              count(internal),
              " internal"
            ]
          })
        ]
      })
    ]
  });
}
function BrokerCard({ broker }) {
  const { id, host, port, outOfSync, isVoter, isActiveController, isServingPage } = broker;
  return /* @__PURE__ */ jsxs("article", {
    class: \`broker \${broker.isFenced ? "fenced" : ""}\`,
    "aria-label": \`Broker \${id}\`,
    children: [
      /* @__PURE__ */ jsxs("div", {
        class: "row",
        children: [
          /* @__PURE__ */ jsxs("h3", {
            class: "broker-name",
            children: [
              "Broker ",
              id
            ]
          }),
          /* @__PURE__ */ jsx(BrokerState, {
            broker
          })
        ]
      }),
      /* @__PURE__ */ jsxs("p", {
        class: "row small",
        children: [
          /* @__PURE__ */ jsxs("code", {
            children: [
              host,
              ":",
              port
            ]
          }),
          isActiveController && /* @__PURE__ */ jsx(Chip, {
            tone: "accent",
            children: "Active controller"
          }),
          isVoter && !isActiveController && /* @__PURE__ */ jsx(Chip, {
            children: "Controller"
          }),
          isServingPage && /* @__PURE__ */ jsx("span", {
            class: "quiet",
            children: "serves this page"
          })
        ]
      }),
      /* @__PURE__ */ jsxs("dl", {
        class: "broker-figures",
        children: [
          /* @__PURE__ */ jsx(Partitions, {
            label: "Leads",
            own: broker.leaders,
            internal: broker.internalLeaders
          }),
          /* @__PURE__ */ jsx(Partitions, {
            label: "Replicas",
            own: broker.replicas,
            internal: broker.internalReplicas
          }),
          /* @__PURE__ */ jsxs("div", {
            class: outOfSync > 0 ? "warn" : "",
            children: [
              /* @__PURE__ */ jsx("dt", {
                children: "Behind"
              }),
              /* @__PURE__ */ jsx("dd", {
                children: count(outOfSync)
              })
            ]
          })
        ]
      }),
      /* @__PURE__ */ jsx(Disks, {
        broker
      })
    ]
  });
}
function Brokers() {
  const brokers = brokerViews.value;
  const machines = new Set(brokers.map(({ host }) => host)).size;
  const isRack = machines > 1 && machines < brokers.length;
  const racks = Map.groupBy(brokers, ({ rack, host }) => rack ?? (isRack ? host : NO_RACK));
  return /* @__PURE__ */ jsxs(Fragment, {
    children: [
      /* @__PURE__ */ jsx(PageHead, {
        title: "Brokers",
        lead: "Who is there, who leads, and whose copies are in sync. Controllers vote on the metadata; one of them is active."
      }),
      /* @__PURE__ */ jsxs("div", {
        class: "stack",
        children: [
          brokers.length === 0 && /* @__PURE__ */ jsx(Panel, {
            children: /* @__PURE__ */ jsx(Empty, {
              title: layout.value === null ? "Loading" : "No broker is registered"
            })
          }),
          /* @__PURE__ */ jsx("div", {
            class: "racks",
            children: [...racks].map(([rack, members]) => /* @__PURE__ */ jsxs("section", {
              class: "rack",
              "aria-label": rack === NO_RACK ? rack : \`Rack \${rack}\`,
              children: [
                (racks.size > 1 || rack !== NO_RACK) && /* @__PURE__ */ jsx("h2", {
                  children: rack
                }),
                /* @__PURE__ */ jsx("div", {
                  class: "rack-brokers",
                  children: members.map((broker) => /* @__PURE__ */ jsx(BrokerCard, {
                    broker
                  }, broker.id))
                })
              ]
            }, rack))
          }),
          brokers.length > 0 && /* @__PURE__ */ jsx(PartitionMap, {})
        ]
      })
    ]
  });
}


var MIN_BOX = 34;
var MIN_BAND = 1.5;
var GAP = 18;
var FLOW_HEIGHT = 260;
function flowLayout(topics, groups, width) {
  const inflow = sum(topics.flatMap(({ partitions }) => partitions));
  const reads = groups.flatMap((group) => group.reads);
  const scale = FLOW_HEIGHT / Math.max(inflow, sum(reads.map(({ rate }) => rate)), 0.000000001);
  const boxWidth = Math.max(12, Math.min(22, width / 40));
  const thickness = (rate) => rate <= 0 ? 0 : Math.max(MIN_BAND, rate * scale);
  const measuredTopics = topics.map(({ name, partitions }) => {
    const rate = sum(partitions);
    const out = sum(reads.filter(({ topic }) => topic === name).map((read) => read.rate));
    return { id: name, rate, height: Math.max(MIN_BOX, rate * scale, out * scale, partitions.length * 4) };
  });
  const topicBoxes = stacked(measuredTopics, width * 0.46, boxWidth);
  const measuredGroups = groups.map(({ groupId, reads }) => {
    const rate = sum(reads.map((read) => read.rate));
    return { id: groupId, rate, height: Math.max(MIN_BOX, rate * scale) };
  });
  const groupBoxes = stacked(measuredGroups, width - boxWidth, boxWidth);
  const height = Math.max(bottomOf(topicBoxes), bottomOf(groupBoxes), MIN_BOX * 2);
  const sourceHeight = Math.max(MIN_BOX, inflow * scale);
  const producers = {
    id: "producers",
    x: 0,
    y: (height - sourceHeight) / 2,
    width: boxWidth,
    height: sourceHeight,
    rate: inflow
  };
  return {
    height,
    producers,
    topics: topicBoxes.map((box, index) => ({
      ...box,
      partitions: partitionsOf(box, topics[index].partitions)
    })),
    groups: groupBoxes,
    bands: bandsOf(producers, topicBoxes, groupBoxes, groups, thickness)
  };
}
function stacked(sizes, x, width) {
  let y = GAP;
  return sizes.map((size) => {
    const box = { ...size, x, y, width };
    y += size.height + GAP + 16;
    return box;
  });
}
function bottomOf(boxes) {
  const last = boxes.at(-1);
  return last === undefined ? 0 : last.y + last.height + GAP;
}
function partitionsOf(box, rates) {
  const height = box.height / Math.max(1, rates.length);
  return rates.map((rate, index) => ({
    id: \`\${box.id}/\${index}\`,
    index,
    x: box.x,
    y: box.y + index * height,
    width: box.width,
    height: Math.max(1, height - 1),
    rate
  }));
}
function bandsOf(producers, topics, boxes, groups, thickness) {
  const bands = [];
  const sources = new Slots(producers);
  const leaving = new Map(topics.map((box) => [box.id, new Slots(box)]));
  for (const box of topics) {
    const size = thickness(box.rate);
    const middle = box.y + box.height / 2;
    bands.push({
      id: \`>\${box.id}\`,
      rate: box.rate,
      thickness: size,
      from: { x: producers.x + producers.width, y: sources.take(size) },
      to: { x: box.x, y: middle }
    });
  }
  for (const [index, { groupId, reads }] of groups.entries()) {
    const box = boxes[index];
    const arriving = new Slots(box);
    for (const { topic, rate } of reads) {
      const source = topics.find(({ id }) => id === topic);
      if (source === undefined)
        continue;
      const size = thickness(rate);
      bands.push({
        id: \`\${topic}>\${groupId}\`,
        rate,
        thickness: size,
        from: { x: source.x + source.width, y: leaving.get(topic).take(size) },
        to: { x: box.x, y: arriving.take(size) }
      });
    }
  }
  return bands;
}

class Slots {
  #next;
  #end;
  constructor({ y, height }) {
    this.#next = y;
    this.#end = y + height;
  }
  take(size) {
    const room = Math.max(size, 4);
    const middle = Math.min(this.#next + room / 2, this.#end - Math.min(room, 4) / 2);
    this.#next += room;
    return middle;
  }
}

function FirstRecord() {
  const broker = brokerViews.value.find(({ isServingPage }) => isServingPage) ?? brokerViews.value[0];
  const address = broker === undefined ? "127.0.0.1:9092" : \`\${broker.host}:\${broker.port}\`;
  const option = address === "127.0.0.1:9092" ? "" : \` --bootstrap \${address}\`;
  return /* @__PURE__ */ jsx(Panel, {
    children: /* @__PURE__ */ jsxs(Empty, {
      title: "Send the first record",
      children: [
        /* @__PURE__ */ jsx("p", {
          children: "Nothing has been written yet. Topics come into being when something is produced to them; these two lines create one and read it:"
        }),
        /* @__PURE__ */ jsx("pre", {
          children: \`echo '{"hello":"world"}' | sluice produce greetings\${option}
sluice consume greetings --from start\${option}\`
        }),
        /* @__PURE__ */ jsxs("p", {
          class: "quiet",
          children: [
            "Any Kafka client works: its bootstrap server is ",
            /* @__PURE__ */ jsx("code", {
              children: address
            }),
            ".",
            " ",
            /* @__PURE__ */ jsx("a", {
              href: "#/topics",
              children: "Create a topic here"
            }),
            " to choose partitions and replicas yourself."
          ]
        })
      ]
    })
  });
}

var MAX_TOPICS2 = 10;
var MAX_GROUPS = 10;
var NARROW = 560;
function busiest(topics) {
  return topics.filter(({ isInternal }) => !isInternal).sort((a, b) => latestRate(\`in:\${b.name}\`) - latestRate(\`in:\${a.name}\`)).slice(0, MAX_TOPICS2).sort((a, b) => a.name < b.name ? -1 : 1);
}
function Band({ band: { rate: now, thickness, from, to } }) {
  const bend = (to.x - from.x) / 2;
  const d = \`M\${from.x} \${from.y}C\${from.x + bend} \${from.y} \${to.x - bend} \${to.y} \${to.x} \${to.y}\`;
  if (now <= 0)
    return /* @__PURE__ */ jsx("path", {
      class: "band idle",
      d,
      "stroke-width": "1.5"
    });
  return /* @__PURE__ */ jsxs("g", {
    children: [
      /* @__PURE__ */ jsx("path", {
        class: "band",
        d,
        "stroke-width": thickness
      }),
      /* @__PURE__ */ jsx("path", {
        class: \`drops \${now > 100 ? "fast" : ""}\`,
        d,
        "stroke-width": Math.min(thickness, 3)
      })
    ]
  });
}
function Label({ box, text, note, end }) {
  return /* @__PURE__ */ jsxs("text", {
    x: end ? box.x + box.width : box.x,
    y: box.y - 6,
    "text-anchor": end ? "end" : "start",
    children: [
      /* @__PURE__ */ jsx("tspan", {
        class: "flow-name",
        children: text
      }),
      note !== null && /* @__PURE__ */ jsx("tspan", {
        class: "flow-rate",
        dx: "7",
        children: note
      })
    ]
  });
}
function TopicBox({ box, isNarrow }) {
  const most = Math.max(0.000000001, ...box.partitions.map((one) => one.rate));
  return /* @__PURE__ */ jsxs("g", {
    class: "flow-topic",
    onClick: () => goTo(["topics", box.id]),
    children: [
      box.partitions.map(({ index, x, y, width, height, rate: now }) => /* @__PURE__ */ jsx("rect", {
        x,
        y,
        width,
        height,
        rx: "2",
        opacity: 0.35 + 0.65 * now / most,
        children: /* @__PURE__ */ jsx("title", {
          children: \`\${box.id}-\${index}: \${rate(now)}\`
        })
      }, index)),
      /* @__PURE__ */ jsx(Label, {
        box,
        text: shortened(box.id, isNarrow),
        note: isNarrow ? null : rate(box.rate)
      })
    ]
  });
}
function placeOf(read, topics) {
  const places = read.map((name) => topics.findIndex((topic) => topic.name === name)).filter((place) => place >= 0);
  return places.length === 0 ? -1 : places.reduce((sum, place) => sum + place, 0) / places.length;
}
function shortened(name, isNarrow) {
  const room = isNarrow ? 14 : 28;
  return name.length > room ? \`\${name.slice(0, room - 1)}…\` : name;
}
function Picture({ width }) {
  const topics = busiest(topicViews.value);
  const groups = groupViews.value.map((group) => ({ ...group, place: placeOf(group.topics, topics) })).filter(({ place }) => place >= 0).sort((a, b) => a.place - b.place).slice(0, MAX_GROUPS);
  const picture = flowLayout(topics.map(({ name, partitions }) => ({
    name,
    partitions: partitions.map(({ index }) => latestRate(\`in:\${name}/\${index}\`))
  })), groups.map(({ groupId, topics: read }) => ({
    groupId,
    reads: read.map((topic) => ({ topic, rate: latestRate(\`out:\${topic}>\${groupId}\`) }))
  })), width);
  const { producers, height } = picture;
  const isNarrow = width < NARROW;
  return /* @__PURE__ */ jsxs("svg", {
    class: "flow",
    width,
    height: height + 8,
    viewBox: \`0 0 \${width} \${height + 8}\`,
    role: "img",
    "aria-label": "Flow of records; the table below has the same data",
    children: [
      picture.bands.map((band) => /* @__PURE__ */ jsx(Band, {
        band
      }, band.id)),
      /* @__PURE__ */ jsx("rect", {
        class: "flow-producers",
        x: producers.x,
        y: producers.y,
        width: producers.width,
        height: producers.height,
        rx: "4"
      }),
      /* @__PURE__ */ jsx(Label, {
        box: producers,
        text: "Producers",
        note: isNarrow ? null : rate(producers.rate)
      }),
      picture.topics.map((box) => /* @__PURE__ */ jsx(TopicBox, {
        box,
        isNarrow
      }, box.id)),
      picture.groups.map((box, index) => /* @__PURE__ */ jsxs("g", {
        class: "flow-group",
        onClick: () => goTo(["groups", box.id]),
        children: [
          /* @__PURE__ */ jsx("rect", {
            x: box.x,
            y: box.y,
            width: box.width,
            height: box.height,
            rx: "4"
          }),
          /* @__PURE__ */ jsx(Label, {
            box,
            text: shortened(box.id, isNarrow),
            note: isNarrow ? null : \`lag \${compact(groups[index].lag)}\`,
            end: true
          })
        ]
      }, box.id))
    ]
  });
}
function Words() {
  const topics = busiest(topicViews.value);
  return /* @__PURE__ */ jsx("ul", {
    class: "flow-words",
    children: topics.map(({ name, partitions }) => {
      const readers = groupViews.value.filter((group) => group.topics.includes(name));
      return /* @__PURE__ */ jsxs("li", {
        children: [
          /* @__PURE__ */ jsx("a", {
            href: \`#/topics/\${encodeURIComponent(name)}\`,
            children: name
          }),
          ": ",
          rate(latestRate(\`in:\${name}\`)),
          " into",
          " ",
          plural(partitions.length, "partition"),
          "; ",
          readers.length === 0 ? /* @__PURE__ */ jsx("span", {
            class: "quiet",
            children: "no group reads it"
          }) : readers.map(({ groupId, members }) => \`\${groupId} takes \${rate(latestRate(\`out:\${name}>\${groupId}\`))} with \${plural(members.length, "member")}\`).join("; ")
        ]
      }, name);
    })
  });
}
function Flow() {
  beat.value;
  const place = useRef(null);
  const width = useSignal(0);
  useEffect(() => {
    const measure = () => width.value = place.current?.clientWidth ?? 0;
    measure();
    const observer = new ResizeObserver(measure);
    observer.observe(place.current);
    return () => observer.disconnect();
  }, []);
  const isEmpty = layout.value !== null && topicViews.value.every(({ isInternal }) => isInternal);
  return /* @__PURE__ */ jsxs(Fragment, {
    children: [
      /* @__PURE__ */ jsx(PageHead, {
        title: "Flow",
        lead: "The width of a band shows records per second. Groups move on when they commit."
      }),
      /* @__PURE__ */ jsxs("div", {
        class: "stack",
        children: [
          isEmpty && /* @__PURE__ */ jsx(FirstRecord, {}),
          /* @__PURE__ */ jsx(Panel, {
            children: /* @__PURE__ */ jsx("div", {
              ref: place,
              class: "flow-place",
              children: width.value > 0 && !isEmpty && /* @__PURE__ */ jsx(Picture, {
                width: width.value
              })
            })
          }),
          !isEmpty && /* @__PURE__ */ jsx(Panel, {
            title: "As a table",
            children: /* @__PURE__ */ jsx(Words, {})
          })
        ]
      })
    ]
  });
}


var LEAST_S = 45;
var spans = [[60, "1 h"], [15, "15 min"], [3, "3 min"]];
var LONGEST = spans[0][0];
function shownMinutes() {
  const said = Number(route.value.query.get("last"));
  return spans.find(([minutes]) => minutes === said)?.[0] ?? LONGEST;
}
function SpanChoice() {
  const shown = shownMinutes();
  return /* @__PURE__ */ jsx("div", {
    class: "spans",
    role: "group",
    "aria-label": "Time range of charts",
    children: spans.map(([minutes, label]) => /* @__PURE__ */ jsx("button", {
      type: "button",
      "aria-pressed": minutes === shown,
      onClick: () => noteInAddress({ last: minutes === LONGEST ? null : String(minutes) }),
      children: label
    }, minutes))
  });
}
var stepSizes = {
  binary: Array.from({ length: 48 }, (_, power) => 2 ** power),
  whole: Array.from({ length: 12 }, (_, power) => [1, 2, 5].map((step) => step * 10 ** power)).flat()
};
function Legend({ lines, format, pointed }) {
  beat.value;
  const at = pointed.value;
  const seconds = at === null ? undefined : history.times[at];
  return /* @__PURE__ */ jsxs("div", {
    class: "legend",
    children: [
      lines.map(({ series, label, colour }) => /* @__PURE__ */ jsxs("span", {
        children: [
          /* @__PURE__ */ jsx("i", {
            style: { background: \`var(\${colour})\` }
          }),
          label,
          " ",
          /* @__PURE__ */ jsx("b", {
            children: format(at === null ? history.latest(series) : history.series(series)[at])
          })
        ]
      }, series)),
      seconds !== undefined && /* @__PURE__ */ jsxs("span", {
        children: [
          "at ",
          clockOf(seconds)
        ]
      })
    ]
  });
}
function Chart({ title, lines, format, height = 150, filled = true, steps = "any" }) {
  const place = useRef(null);
  const drawn = useRef(null);
  const pointed = useSignal(null);
  const shape = lines.map(({ series }) => series).join("|");
  useEffect(() => {
    const element = place.current;
    const make = () => {
      drawn.current?.plot.destroy();
      const plot = new uPlot(options({ lines, format, height, filled, steps, element, pointed }), dataOf(lines), element);
      drawn.current = { plot, lines };
    };
    const stopColours = colours.subscribe(make);
    const observer = new ResizeObserver(() => {
      if (element.clientWidth > 0)
        drawn.current?.plot.setSize({ width: element.clientWidth, height });
    });
    observer.observe(element);
    return () => {
      observer.disconnect();
      stopColours();
      drawn.current?.plot.destroy();
      drawn.current = null;
    };
  }, [shape, height]);
  useSignalEffect(() => {
    beat.value;
    const nowS = history.times.at(-1) ?? 0;
    if (drawn.current === null)
      return;
    const { plot, lines: known } = drawn.current;
    plot.batch(() => {
      plot.setData(dataOf(known), false);
      plot.setScale("x", { min: nowS - windowS(nowS), max: nowS });
    });
  });
  return /* @__PURE__ */ jsxs("figure", {
    children: [
      /* @__PURE__ */ jsx(Legend, {
        lines,
        format,
        pointed
      }),
      /* @__PURE__ */ jsx("div", {
        class: "chart",
        ref: place,
        role: "img",
        "aria-label": \`\${title}: the last \${duration(shownMinutes() * 60000)}\`
      })
    ]
  });
}
function windowS(nowS) {
  const known = nowS - (history.times[0] ?? nowS);
  return Math.min(shownMinutes() * 60, Math.max(LEAST_S, known));
}
function dataOf(lines) {
  return [history.times, ...lines.map(({ series }) => [...history.series(series)])];
}
function options({ lines, format, height, filled, steps, element, pointed }) {
  return {
    width: Math.max(element.clientWidth, 120),
    height,
    cursor: { y: false, points: { show: false }, drag: { x: false, y: false } },
    hooks: {
      setCursor: [({ cursor: { left = -1, idx } }) => {
        pointed.value = left < 0 ? null : idx ?? null;
      }]
    },
    legend: { show: false },
    scales: { x: { time: true }, y: { range: (_plot, _min, max) => [0, max > 0 ? max * 1.15 : 1] } },
    axes: axes(format, steps ?? "any"),
    series: [
      {},
      ...lines.map(({ label, colour: name }, index) => ({
        label,
        stroke: colour(name),
        width: 1.8,
        points: { show: false },
        ...filled && index === 0 ? { fill: \`\${colour(name)}26\` } : {}
      }))
    ]
  };
}
function axes(format, steps) {
  const both = { stroke: colour("--ink-2"), ticks: { show: false }, font: "12px system-ui, sans-serif" };
  return [
    {
      ...both,
      grid: { show: false },
      size: 26,
      space: 90,
      values: (_plot, splits) => splits.map(clockOf)
    },
    {
      ...both,
      grid: { stroke: colour("--line"), width: 1 },
      size: 62,
      space: 30,
      ...steps === "any" ? {} : { incrs: stepSizes[steps] },
      values: (_plot, splits) => splits.map((value) => format(value))
    }
  ];
}
function clockOf(seconds) {
  return clock(new Date(seconds * 1000));
}


function messageOf(error) {
  return error instanceof Error ? error.message : String(error);
}

function FormDialog({ title, action, danger, ready = true, wide, onSubmit, onClose, children }) {
  const element = useRef(null);
  useEffect(() => {
    const opener = document.activeElement;
    element.current?.showModal();
    return () => opener?.isConnected && opener.focus();
  }, []);
  const busy = useSignal(false);
  const problem = useSignal(null);
  const submit = async (event) => {
    event.preventDefault();
    if (busy.value || !ready)
      return;
    busy.value = true;
    problem.value = null;
    try {
      if (await onSubmit() !== "stay")
        onClose();
    } catch (error) {
      problem.value = messageOf(error);
    } finally {
      busy.value = false;
    }
  };
  return /* @__PURE__ */ jsx("dialog", {
    ref: element,
    class: wide ? "wide" : "",
    "aria-label": title,
    onClose,
    children: /* @__PURE__ */ jsxs("form", {
      onSubmit: (event) => void submit(event),
      children: [
        /* @__PURE__ */ jsx("h2", {
          children: title
        }),
        children,
        problem.value !== null && /* @__PURE__ */ jsx(Note, {
          tone: "bad",
          children: problem.value
        }),
        /* @__PURE__ */ jsxs("div", {
          class: "actions",
          children: [
            /* @__PURE__ */ jsx("button", {
              type: "button",
              class: "button",
              onClick: onClose,
              children: "Cancel"
            }),
            /* @__PURE__ */ jsx("button", {
              type: "submit",
              class: \`button main-action \${danger ? "danger" : ""}\`,
              disabled: !ready || busy.value,
              children: busy.value ? "Working…" : action
            })
          ]
        })
      ]
    })
  });
}
function DeleteDialog({ title, name, address, list, onClose, children }) {
  const typed = useSignal("");
  const remove = async () => {
    await request("DELETE", address);
    goTo([list]);
  };
  return /* @__PURE__ */ jsxs(FormDialog, {
    title,
    action: "Delete permanently",
    danger: true,
    ready: typed.value === name,
    onSubmit: remove,
    onClose,
    children: [
      /* @__PURE__ */ jsx("p", {
        children
      }),
      /* @__PURE__ */ jsx(TextField, {
        label: \`Type \${name} to confirm\`,
        value: typed
      })
    ]
  });
}

var ALL = "";
function Moves({ moves }) {
  if (moves.length === 0)
    return /* @__PURE__ */ jsx(Note, {
      children: "No offset would change."
    });
  return /* @__PURE__ */ jsx(ColumnTable, {
    label: "Changes",
    rows: moves,
    keyOf: ({ topic, partition }) => \`\${topic}/\${partition}\`,
    columns: [
      { head: "Partition", cell: ({ topic, partition }) => \`\${topic}-\${partition}\` },
      { head: "Now", class: "number", cell: ({ before }) => count(before) },
      { head: "Then", class: "number", cell: ({ after }) => count(after) },
      { head: "Means", cell: meaningOf }
    ]
  });
}
function meaningOf({ before, after }) {
  if (before === null)
    return "a first position";
  if (after === before)
    return "no change";
  return after < before ? \`\${count(before - after)} read again\` : \`\${count(after - before)} skipped\`;
}
var beginnings = [
  ["earliest", "the oldest record"],
  ["latest", "the end"],
  ["offset", "an offset"],
  ["time", "a time"]
];
function TargetFields({ target: { to, offset, time, topic }, topics }) {
  const places = [[ALL, \`all \${plural(topics.length, "topic")}\`], ...topics.map((one) => [one, one])];
  return /* @__PURE__ */ jsxs(Fragment, {
    children: [
      /* @__PURE__ */ jsx(Choice, {
        label: "To",
        value: to,
        class: "grow",
        options: beginnings
      }),
      to.value === "offset" && /* @__PURE__ */ jsx(TextField, {
        label: "Offset",
        type: "number",
        min: 0,
        value: offset,
        class: "grow"
      }),
      to.value === "time" && /* @__PURE__ */ jsx(TextField, {
        label: "Time",
        type: "datetime-local",
        value: time,
        class: "grow"
      }),
      /* @__PURE__ */ jsx(Choice, {
        label: "Topic",
        value: topic,
        class: "grow",
        options: places
      })
    ]
  });
}
function positionOf({ to, offset, time }) {
  if (to.value === "offset")
    return offset.value;
  return to.value === "time" ? \`@\${new Date(time.value).getTime()}\` : to.value;
}
async function move(groupId, target, dryRun) {
  const { value: topic } = target.topic;
  const answer = await request("POST", \`\${path("consumer-groups", groupId)}/reset\`, { to: positionOf(target), dryRun, ...topic === ALL ? {} : { topics: [{ topic }] } });
  return answer.moves;
}
function ResetGroup({ group: { groupId, topics }, onClose }) {
  const target = {
    to: useSignal("earliest"),
    offset: useSignal("0"),
    time: useSignal(""),
    topic: useSignal(ALL)
  };
  const typed = useSignal("");
  const moves = useSignal(null);
  const problem = useSignal(null);
  const isWhole = target.to.value !== "time" || target.time.value !== "";
  const preview = async () => {
    problem.value = moves.value = null;
    try {
      moves.value = await move(groupId, target, true);
    } catch (error) {
      problem.value = messageOf(error);
    }
  };
  return /* @__PURE__ */ jsxs(FormDialog, {
    title: \`Move the positions of \${groupId}\`,
    action: "Move",
    danger: true,
    wide: true,
    ready: typed.value === groupId && isWhole,
    onSubmit: async () => void await move(groupId, target, false),
    onClose,
    children: [
      /* @__PURE__ */ jsx("p", {
        children: "The next member begins where you say: records before that are skipped, records after it are read again."
      }),
      /* @__PURE__ */ jsxs("div", {
        class: "row end",
        children: [
          /* @__PURE__ */ jsx(TargetFields, {
            target,
            topics
          }),
          /* @__PURE__ */ jsx("button", {
            type: "button",
            class: "button",
            disabled: !isWhole,
            onClick: () => void preview(),
            children: "Show what would move"
          })
        ]
      }),
      problem.value !== null && /* @__PURE__ */ jsx(Note, {
        tone: "bad",
        children: problem.value
      }),
      moves.value !== null && /* @__PURE__ */ jsx(Moves, {
        moves: moves.value
      }),
      /* @__PURE__ */ jsx(TextField, {
        label: \`Type \${groupId} to confirm\`,
        value: typed
      })
    ]
  });
}
function DeleteGroup({ group: { groupId }, onClose }) {
  return /* @__PURE__ */ jsx(DeleteDialog, {
    title: "Delete this group",
    name: groupId,
    address: path("consumer-groups", groupId),
    list: "groups",
    onClose,
    children: "Its committed offsets are deleted: consumers that return start as if they had never read anything."
  });
}

var CHANGELOG = /^-(.+)-changelog$/;
function storesOf(groupId, topics, groupIds) {
  const longer = groupIds.filter((other) => other.startsWith(\`\${groupId}-\`));
  return topics.flatMap((changelog) => {
    if (!changelog.name.startsWith(groupId))
      return [];
    if (longer.some((other) => changelog.name.startsWith(\`\${other}-\`)))
      return [];
    const name = CHANGELOG.exec(changelog.name.slice(groupId.length))?.[1];
    return name === undefined ? [] : { name, changelog };
  });
}
function GroupStores({ groupId }) {
  const stores = storesOf(groupId, topicViews.value, groupViews.value.map((group) => group.groupId));
  if (stores.length === 0)
    return null;
  return /* @__PURE__ */ jsx(Panel, {
    title: "Stores",
    flush: true,
    children: /* @__PURE__ */ jsx(ColumnTable, {
      label: "Stores",
      rows: stores,
      keyOf: ({ name }) => name,
      columns: [
        {
          head: "Store",
          cell: ({ name, changelog }) => /* @__PURE__ */ jsx("a", {
            href: hrefOf(["topics", changelog.name]),
            children: name
          })
        },
        {
          head: "Changes",
          class: "number",
          cell: ({ changelog }) => rate(latestRate(\`in:\${changelog.name}\`))
        },
        { head: "Changelog", class: "number", cell: ({ changelog }) => bytes(changelog.sizeBytes) },
        { head: "Partitions", class: "number", cell: ({ changelog }) => changelog.partitions.length }
      ]
    })
  });
}

function useAnswer(address, { everyMs, after } = {}) {
  const answer = useSignal(null);
  const problem = useSignal(null);
  const asked = useSignal(0);
  useEffect(() => {
    if (address === null)
      return;
    const stop = new AbortController;
    const ask = async () => {
      try {
        answer.value = await request("GET", address, undefined, stop.signal);
        problem.value = null;
      } catch (error) {
        if (!stop.signal.aborted)
          problem.value = messageOf(error);
      }
    };
    ask();
    const timer = everyMs === undefined ? undefined : setInterval(ask, everyMs);
    return () => {
      stop.abort();
      clearInterval(timer);
    };
  }, [address, everyMs, after, asked.value]);
  return { answer: answer.value, problem: problem.value, askAgain: () => asked.value++ };
}

var ASSIGNORS = "sluice-stream-";
function GroupTopology({ group: { groupId, assignor } }) {
  const address = assignor.startsWith(ASSIGNORS) ? path("consumer-groups", groupId) : null;
  const topology = useAnswer(address).answer?.topology;
  if (!topology)
    return null;
  return /* @__PURE__ */ jsx(Panel, {
    title: "Topology",
    children: /* @__PURE__ */ jsx("pre", {
      children: topology
    })
  });
}

var TOPIC = "__sluice_streams";
var REFRESH_MS = 5000;
var REPORTS = "10000";
var tones = { running: "good", failing: "bad" };
var query = new URLSearchParams({ key: "instance/", from: \`-\${REPORTS}\`, limit: REPORTS });
var ADDRESS = \`\${path("topics", TOPIC, "records")}?\${query}\`;
function reportIn(value) {
  try {
    return JSON.parse(value ?? "null");
  } catch {
    return null;
  }
}
function Programs({ only }) {
  const isThere = topicShapes.value.some(({ name }) => name === TOPIC);
  const { answer } = useAnswer(isThere ? ADDRESS : null, {
    everyMs: REFRESH_MS
  });
  const alive = new Set(brokerViews.value.filter(({ isFenced }) => !isFenced).map(({ id }) => String(id)));
  const newest = new Map(answer?.records.map(({ key, value }) => [key, value]));
  const rows = [...newest].flatMap(([key, value]) => {
    const [, program = "", broker = ""] = key.split("/");
    const report = alive.has(broker) && (only ?? program) === program ? reportIn(value) : null;
    return report === null ? [] : [{ key, program, broker, ...report }];
  }).sort((a, b) => a.key < b.key ? -1 : 1);
  if (rows.length === 0)
    return null;
  return /* @__PURE__ */ jsx(Panel, {
    title: "Programs on brokers",
    flush: true,
    children: /* @__PURE__ */ jsx(ColumnTable, {
      label: "Programs on brokers",
      rows,
      keyOf: ({ key }) => key,
      columns: [
        { head: "Program", cell: ({ program }) => /* @__PURE__ */ jsx("a", {
          href: hrefOf(["groups", program]),
          children: program
        }) },
        { head: "Broker", class: "number", cell: ({ broker }) => broker },
        { head: "State", cell: ({ state }) => /* @__PURE__ */ jsx(Chip, {
          tone: tones[state] ?? "warn",
          children: state
        }) },
        { head: "Tasks", cell: ({ tasks }) => tasks.join(", ") },
        { head: "Last error", class: "wrap", cell: ({ reason, lastError }) => reason ?? lastError ?? "" }
      ]
    })
  });
}

var tones2 = { Stable: "good", Empty: "plain", Dead: "bad" };
function GroupState({ state }) {
  return /* @__PURE__ */ jsx(Chip, {
    tone: tones2[state] ?? "warn",
    children: state.replace(/(?<=[a-z])(?=[A-Z])/g, " ")
  });
}
var columns = [
  {
    id: "name",
    head: "Group",
    value: ({ groupId }) => groupId,
    cell: ({ groupId }) => /* @__PURE__ */ jsx("a", {
      href: hrefOf(["groups", groupId]),
      children: groupId
    })
  },
  { id: "lag", head: "Lag", class: "number", value: ({ lag }) => lag, cell: ({ lag }) => count(lag) },
  { id: "state", head: "State", value: ({ state }) => state, cell: GroupState },
  { id: "members", head: "Members", class: "number", value: ({ members }) => members.length },
  { id: "topics", head: "Topics", class: "number", value: ({ topics }) => topics.length },
  {
    id: "out",
    head: "Consumes",
    class: "number",
    value: ({ groupId }) => latestRate(\`out:\${groupId}\`),
    cell: ({ groupId }) => rate(latestRate(\`out:\${groupId}\`))
  },
  { id: "coordinator", head: "Coordinator", class: "number", value: ({ coordinator }) => coordinator }
];
function Groups() {
  beat.value;
  const filter = useAddress("find");
  const all = groupViews.value;
  const shown = all.filter(({ groupId }) => groupId.toLowerCase().includes(filter.value.toLowerCase()));
  return /* @__PURE__ */ jsxs(Fragment, {
    children: [
      /* @__PURE__ */ jsx(PageHead, {
        title: "Groups",
        lead: \`\${plural(all.length, "group")}. Lag is how many records a group still has to read.\`
      }),
      /* @__PURE__ */ jsxs("div", {
        class: "stack",
        children: [
          all.length > 0 && /* @__PURE__ */ jsx(TextField, {
            label: "Find",
            type: "search",
            value: filter,
            placeholder: "part of a name"
          }),
          /* @__PURE__ */ jsx(Panel, {
            flush: true,
            children: all.length === 0 ? /* @__PURE__ */ jsxs(Empty, {
              title: groups.value === null ? "Loading" : "No groups yet",
              children: [
                /* @__PURE__ */ jsx("p", {
                  children: "Consumers of one group share the partitions of a topic. This one would begin with the first record:"
                }),
                /* @__PURE__ */ jsx("pre", {
                  children: "sluice consume greetings --group my-group --from start"
                })
              ]
            }) : shown.length === 0 ? /* @__PURE__ */ jsx(Empty, {
              title: "No group matches"
            }) : /* @__PURE__ */ jsx(SortedTable, {
              label: "Groups",
              rows: shown,
              keyOf: ({ groupId }) => groupId,
              columns,
              order: "-lag"
            })
          }),
          /* @__PURE__ */ jsx(Programs, {})
        ]
      })
    ]
  });
}

function ownerOf(group, topic, partition) {
  const owner = group.members.find(({ assigned }) => assigned.some((one) => one.topic === topic && one.partitions.includes(partition)));
  return owner?.clientId ?? UNKNOWN;
}
function Positions({ group }) {
  const ends = endsOfGroups.value;
  const rows = group.committed.toSorted((a, b) => a.topic === b.topic ? a.partition - b.partition : a.topic < b.topic ? -1 : 1).map((place) => {
    const end = ends.get(\`\${place.topic}/\${place.partition}\`) ?? -1;
    return { ...place, end, lag: end < 0 ? null : Math.max(0, end - place.offset) };
  });
  if (rows.length === 0) {
    return /* @__PURE__ */ jsx(Empty, {
      title: "No committed offsets yet",
      children: /* @__PURE__ */ jsx("p", {
        class: "quiet",
        children: "The group has not committed anything."
      })
    });
  }
  return /* @__PURE__ */ jsx(ColumnTable, {
    label: "Positions",
    rows,
    keyOf: ({ topic, partition }) => \`\${topic}/\${partition}\`,
    columns: [
      { head: "Topic", cell: ({ topic }) => /* @__PURE__ */ jsx("a", {
        href: hrefOf(["topics", topic]),
        children: topic
      }) },
      { head: "Partition", class: "number", cell: ({ partition }) => partition },
      { head: "Lag", class: "number", cell: ({ lag }) => count(lag) },
      {
        head: "Behind by",
        class: "number",
        cell: ({ topic, partition, offset, lag }) => {
          if (lag === 0)
            return "";
          const ageMs = history.ageOf(topic, partition, offset);
          return ageMs === null ? "longer than seen" : duration(ageMs);
        }
      },
      { head: "Position", class: "number", cell: ({ offset }) => count(offset) },
      { head: "End", class: "number", cell: ({ end }) => count(end) },
      { head: "Member", cell: ({ topic, partition }) => ownerOf(group, topic, partition) }
    ]
  });
}
function Members({ group: { members } }) {
  if (members.length === 0) {
    return /* @__PURE__ */ jsx(Empty, {
      title: "No members",
      children: /* @__PURE__ */ jsx("p", {
        class: "quiet",
        children: "Its positions are kept; the next member goes on from there. They can be moved now."
      })
    });
  }
  return /* @__PURE__ */ jsx(ColumnTable, {
    label: "Members",
    rows: members,
    keyOf: ({ memberId }) => memberId,
    columns: [
      { head: "Client", cell: ({ clientId }) => clientId },
      { head: "Host", cell: ({ host }) => host },
      {
        head: "Partitions",
        cell: ({ assigned }) => assigned.length === 0 ? "none" : assigned.map(({ topic, partitions }) => /* @__PURE__ */ jsxs("div", {
          children: [
            topic,
            ": ",
            partitions.join(", ")
          ]
        }, topic))
      },
      { head: "Member id", class: "wrap", cell: ({ memberId }) => /* @__PURE__ */ jsx("code", {
        class: "small",
        children: memberId
      }) }
    ]
  });
}
function GroupBody({ group }) {
  const { groupId, lag, members, assignor, coordinator } = group;
  return /* @__PURE__ */ jsxs("div", {
    class: "stack",
    children: [
      /* @__PURE__ */ jsx(Figures, {
        items: [
          { label: "Lag", value: compact(lag), unit: "records" },
          { label: "Consumes", value: rate(latestRate(\`out:\${groupId}\`)) },
          { label: "Members", value: members.length },
          { label: "Assignor", value: assignor === "" ? UNKNOWN : assignor, tone: "words" },
          { label: "Coordinator", value: \`Broker \${coordinator}\` }
        ]
      }),
      /* @__PURE__ */ jsx(Panel, {
        title: "Lag over all partitions",
        aside: /* @__PURE__ */ jsx(SpanChoice, {}),
        children: /* @__PURE__ */ jsx(Chart, {
          title: \`Lag of \${groupId}\`,
          format: (value) => compact(value),
          steps: "whole",
          lines: [{ series: \`lag:\${groupId}\`, label: "Lag", colour: "--water-2" }]
        })
      }),
      /* @__PURE__ */ jsx(Programs, {
        only: groupId
      }),
      /* @__PURE__ */ jsx(GroupStores, {
        groupId
      }),
      /* @__PURE__ */ jsx(GroupTopology, {
        group
      }),
      /* @__PURE__ */ jsx(Panel, {
        title: "Positions",
        flush: true,
        children: /* @__PURE__ */ jsx(Positions, {
          group
        })
      }),
      /* @__PURE__ */ jsx(Panel, {
        title: "Members",
        flush: true,
        children: /* @__PURE__ */ jsx(Members, {
          group
        })
      })
    ]
  });
}
function Group() {
  beat.value;
  const [, groupId = ""] = route.value.path;
  const dialog = useSignal(null);
  const group = groupViews.value.find((one) => one.groupId === groupId);
  const crumb = { label: "Groups", href: "#/groups" };
  if (group === undefined) {
    return /* @__PURE__ */ jsxs(Fragment, {
      children: [
        /* @__PURE__ */ jsx(PageHead, {
          title: groupId,
          crumb
        }),
        /* @__PURE__ */ jsxs("div", {
          class: "stack",
          children: [
            /* @__PURE__ */ jsx(Panel, {
              children: /* @__PURE__ */ jsx(Empty, {
                title: groups.value === null ? "Loading" : "There is no such group",
                children: /* @__PURE__ */ jsxs("p", {
                  class: "quiet",
                  children: [
                    "It may have been deleted, or its positions have expired. ",
                    /* @__PURE__ */ jsx("a", {
                      href: "#/groups",
                      children: "All groups"
                    })
                  ]
                })
              })
            }),
            /* @__PURE__ */ jsx(Programs, {
              only: groupId
            })
          ]
        })
      ]
    });
  }
  const close = () => dialog.value = null;
  const isBusy = group.members.length > 0;
  const lead = /* @__PURE__ */ jsxs("span", {
    class: "row",
    children: [
      /* @__PURE__ */ jsx(GroupState, {
        state: group.state
      }),
      isBusy && /* @__PURE__ */ jsx("span", {
        class: "small",
        children: "Its offsets can be reset when it has no members."
      })
    ]
  });
  return /* @__PURE__ */ jsxs(Fragment, {
    children: [
      /* @__PURE__ */ jsxs(PageHead, {
        title: groupId,
        crumb,
        lead,
        children: [
          /* @__PURE__ */ jsx("button", {
            type: "button",
            class: "button",
            disabled: isBusy,
            onClick: () => dialog.value = "reset",
            children: "Move positions"
          }),
          /* @__PURE__ */ jsx("button", {
            type: "button",
            class: "button danger",
            disabled: isBusy,
            onClick: () => dialog.value = "delete",
            children: "Delete"
          })
        ]
      }),
      dialog.value === "reset" && /* @__PURE__ */ jsx(ResetGroup, {
        group,
        onClose: close
      }),
      dialog.value === "delete" && /* @__PURE__ */ jsx(DeleteGroup, {
        group,
        onClose: close
      }),
      /* @__PURE__ */ jsx(GroupBody, {
        group
      })
    ]
  });
}

var deeds = {
  stop: {
    label: "Stop",
    effect: "It is told to end (SIGTERM). It hands its leaderships over first, so clients hardly notice.",
    isHarsh: false
  },
  start: {
    label: "Start",
    effect: "It comes back with the data it had, catches up, and joins the ISRs again.",
    isHarsh: false
  },
  restart: {
    label: "Restart",
    effect: "It is stopped in order and started again, as in a rolling upgrade.",
    isHarsh: false
  },
  kill: {
    label: "Kill",
    effect: "It dies at once (SIGKILL), as in a power cut. Its partitions have no leader until the controller elects others.",
    isHarsh: true
  },
  isolate: {
    label: "Isolate",
    effect: "Nothing passes between it and the other nodes any more, while clients still reach it. The others fence it; what it led is led elsewhere, and writes to it are refused.",
    isHarsh: true
  },
  heal: { label: "Heal", effect: "Its connections to the other nodes work again.", isHarsh: false },
  fence: {
    label: "Freeze",
    effect: "The process stands still (SIGSTOP), as in a very long pause. It sends no heartbeats, so the controller fences it.",
    isHarsh: true
  },
  unfence: {
    label: "Thaw",
    effect: "The process goes on. It finds out what it missed and takes part again.",
    isHarsh: false
  }
};
function Confirm({ node, action, onDone, onClose }) {
  const { label, effect, isHarsh } = deeds[action];
  const run = async () => {
    await request("POST", path("demo", "nodes", node.id, action));
    onDone();
  };
  return /* @__PURE__ */ jsx(FormDialog, {
    title: \`\${label} node \${node.id}?\`,
    action: \`\${label} node \${node.id}\`,
    danger: isHarsh,
    onSubmit: run,
    onClose,
    children: /* @__PURE__ */ jsx("p", {
      children: effect
    })
  });
}
function NodeState({ node }) {
  if (!node.isRunning)
    return /* @__PURE__ */ jsx(Chip, {
      tone: "bad",
      children: "Stopped"
    });
  if (node.actions.includes("unfence"))
    return /* @__PURE__ */ jsx(Chip, {
      tone: "warn",
      children: "Frozen"
    });
  if (node.isIsolated)
    return /* @__PURE__ */ jsx(Chip, {
      tone: "warn",
      children: "Isolated"
    });
  return /* @__PURE__ */ jsx(Chip, {
    tone: "good",
    children: "Runs"
  });
}
function Bench({ node, choose }) {
  const broker = brokerViews.value.find(({ id }) => id === node.id);
  return /* @__PURE__ */ jsxs("article", {
    class: "broker",
    "aria-label": \`Node \${node.id}\`,
    children: [
      /* @__PURE__ */ jsxs("div", {
        class: "row",
        children: [
          /* @__PURE__ */ jsxs("h2", {
            class: "broker-name",
            children: [
              "Node ",
              node.id
            ]
          }),
          broker?.isActiveController && !isStale.value && /* @__PURE__ */ jsx(Chip, {
            tone: "accent",
            children: "Active controller"
          })
        ]
      }),
      /* @__PURE__ */ jsxs("dl", {
        class: "facts",
        children: [
          /* @__PURE__ */ jsx("dt", {
            children: "Process"
          }),
          /* @__PURE__ */ jsx("dd", {
            children: /* @__PURE__ */ jsx(NodeState, {
              node
            })
          }),
          /* @__PURE__ */ jsx("dt", {
            children: "In the cluster"
          }),
          /* @__PURE__ */ jsx("dd", {
            children: broker === undefined || isStale.value ? "not known now" : /* @__PURE__ */ jsx(BrokerState, {
              broker
            })
          }),
          /* @__PURE__ */ jsx("dt", {
            children: "Leads"
          }),
          /* @__PURE__ */ jsx("dd", {
            children: isStale.value ? "not known now" : plural(broker?.leaders ?? 0, "partition")
          })
        ]
      }),
      /* @__PURE__ */ jsx("div", {
        class: "row",
        children: node.actions.map((action) => /* @__PURE__ */ jsxs("button", {
          type: "button",
          class: \`button compact \${deeds[action].isHarsh ? "danger" : ""}\`,
          onClick: () => choose(action),
          children: [
            deeds[action].label,
            /* @__PURE__ */ jsxs("span", {
              class: "hidden",
              children: [
                "node ",
                node.id
              ]
            })
          ]
        }, action))
      })
    ]
  });
}
var REFRESH_MS2 = 1000;
function Laboratory() {
  const { answer, problem, askAgain } = useAnswer("/demo/nodes", {
    everyMs: REFRESH_MS2
  });
  const chosen = useSignal(null);
  return /* @__PURE__ */ jsxs(Fragment, {
    children: [
      /* @__PURE__ */ jsx(PageHead, {
        title: "Failure laboratory",
        lead: "This cluster is a demo on your machine: break it and watch. Producers and consumers go on all the while."
      }),
      chosen.value !== null && /* @__PURE__ */ jsx(Confirm, {
        ...chosen.value,
        onDone: askAgain,
        onClose: () => chosen.value = null
      }),
      /* @__PURE__ */ jsxs("div", {
        class: "stack",
        children: [
          problem && /* @__PURE__ */ jsx(Note, {
            tone: "bad",
            children: problem
          }),
          answer === null ? /* @__PURE__ */ jsx(Panel, {
            children: /* @__PURE__ */ jsx(Empty, {
              title: "Loading"
            })
          }) : /* @__PURE__ */ jsx("div", {
            class: "rack-brokers",
            children: answer.nodes.map((node) => /* @__PURE__ */ jsx(Bench, {
              node,
              choose: (action) => chosen.value = { node, action }
            }, node.id))
          }),
          /* @__PURE__ */ jsx(PartitionMap, {})
        ]
      })
    ]
  });
}

function Piece({ span }) {
  if (span.kind === "text")
    return /* @__PURE__ */ jsx(Fragment, {
      children: span.text
    });
  if (span.kind === "code")
    return /* @__PURE__ */ jsx("code", {
      children: span.text
    });
  const page = /^([\\w-]+)\\.md(#.*)?$/.exec(span.target)?.[1];
  if (page !== undefined)
    return /* @__PURE__ */ jsx("a", {
      href: hrefOf(["manual", page]),
      children: span.text
    });
  return span.target.startsWith("http") ? /* @__PURE__ */ jsx("a", {
    href: span.target,
    children: span.text
  }) : /* @__PURE__ */ jsx(Fragment, {
    children: span.text
  });
}
function spansOf(text) {
  return text.map((span, index) => /* @__PURE__ */ jsx(Piece, {
    span
  }, index));
}
function blocksOf(blocks) {
  return blocks.map((block, index) => /* @__PURE__ */ jsx(One, {
    block
  }, index));
}
function One({ block }) {
  switch (block.kind) {
    case "heading":
      return block.level === 2 ? /* @__PURE__ */ jsx("h2", {
        children: spansOf(block.text)
      }) : /* @__PURE__ */ jsx("h3", {
        children: spansOf(block.text)
      });
    case "paragraph":
      return /* @__PURE__ */ jsx("p", {
        children: spansOf(block.text)
      });
    case "code":
      return /* @__PURE__ */ jsx("pre", {
        tabIndex: 0,
        children: block.text
      });
    case "list": {
      const items = block.items.map((item, index) => /* @__PURE__ */ jsx("li", {
        children: blocksOf(item)
      }, index));
      return block.isNumbered ? /* @__PURE__ */ jsx("ol", {
        children: items
      }) : /* @__PURE__ */ jsx("ul", {
        children: items
      });
    }
    case "table":
      return /* @__PURE__ */ jsx(Table, {
        label: block.heads.map(plainText).join(", "),
        heads: block.heads.map((head, column) => /* @__PURE__ */ jsx("th", {
          children: spansOf(head)
        }, column)),
        children: block.rows.map((row, index) => /* @__PURE__ */ jsx("tr", {
          children: row.map((cell, column) => /* @__PURE__ */ jsx("td", {
            children: spansOf(cell)
          }, column))
        }, index))
      });
  }
}
function plainText(text) {
  return text.map((span) => span.text).join("");
}
function Contents() {
  const { answer: pages, problem } = useAnswer("/dashboard/manual");
  return /* @__PURE__ */ jsxs(Fragment, {
    children: [
      /* @__PURE__ */ jsx(PageHead, {
        title: "Manual",
        lead: "The same pages as in a terminal: sluice help PAGE."
      }),
      problem && /* @__PURE__ */ jsx(Note, {
        tone: "bad",
        children: problem
      }),
      pages && /* @__PURE__ */ jsx(Panel, {
        flush: true,
        children: /* @__PURE__ */ jsx(Table, {
          label: "Pages of the manual",
          children: pages.map(({ name, brief }) => /* @__PURE__ */ jsxs("tr", {
            children: [
              /* @__PURE__ */ jsx("td", {
                children: /* @__PURE__ */ jsx("a", {
                  href: hrefOf(["manual", name]),
                  children: name
                })
              }),
              /* @__PURE__ */ jsx("td", {
                children: brief
              })
            ]
          }, name))
        })
      })
    ]
  });
}
function Page({ name }) {
  const { answer, problem } = useAnswer(\`/dashboard/manual\${path(name)}\`);
  if (problem)
    return /* @__PURE__ */ jsx(Note, {
      tone: "bad",
      children: problem
    });
  if (answer === null)
    return null;
  const [title, ...blocks] = answer;
  return /* @__PURE__ */ jsxs(Fragment, {
    children: [
      /* @__PURE__ */ jsx(PageHead, {
        title: title?.kind === "heading" ? plainText(title.text) : name,
        crumb: { label: "Manual", href: hrefOf(["manual"]) }
      }),
      /* @__PURE__ */ jsx(Panel, {
        children: /* @__PURE__ */ jsx("article", {
          class: "prose",
          children: blocksOf(blocks)
        })
      })
    ]
  });
}
function Manual() {
  const name = route.value.path[1];
  return name === undefined ? /* @__PURE__ */ jsx(Contents, {}) : /* @__PURE__ */ jsx(Page, {
    name
  }, name);
}

var SHOWN = 6;
function BusyTopics() {
  beat.value;
  const topics = topicViews.value.filter(({ isInternal }) => !isInternal).map((topic) => ({ ...topic, now: latestRate(\`in:\${topic.name}\`) })).sort((a, b) => b.now - a.now || b.sizeBytes - a.sizeBytes).slice(0, SHOWN);
  if (topics.length === 0) {
    return /* @__PURE__ */ jsx(Empty, {
      title: "No topics yet",
      children: /* @__PURE__ */ jsx("p", {
        class: "quiet",
        children: "A topic appears when it is created or a client produces to it."
      })
    });
  }
  const most = Math.max(1, ...topics.map(({ now }) => now));
  return /* @__PURE__ */ jsx(ColumnTable, {
    label: "Busiest topics",
    rows: topics,
    keyOf: ({ name }) => name,
    columns: [
      { head: "Topic", cell: ({ name }) => /* @__PURE__ */ jsx("a", {
        href: hrefOf(["topics", name]),
        children: name
      }) },
      { head: "Records in", class: "number", cell: ({ now }) => rate(now) },
      {
        head: "Share of the busiest",
        class: "bar-cell",
        isHeadHidden: true,
        cell: ({ now }) => /* @__PURE__ */ jsx(Bar, {
          share: now / most,
          label: \`\${Math.round(now / most * 100)} % of the busiest\`
        })
      },
      { head: "Size", class: "number", cell: ({ sizeBytes }) => bytes(sizeBytes) }
    ]
  });
}

var SHOWN2 = 8;
function NodePanel() {
  beat.value;
  const local = pulse.value?.local ?? null;
  if (local === null || local.windowMs === 0) {
    return /* @__PURE__ */ jsx(Panel, {
      title: "Requests",
      children: /* @__PURE__ */ jsx(Empty, {
        title: "Loading"
      })
    });
  }
  const { nodeId, apis, process, uptimeMs } = local;
  const busiest = apis.toSorted((a, b) => b.requestsPerSecond - a.requestsPerSecond).slice(0, SHOWN2);
  const cost = \`up \${duration(uptimeMs)}, \${Math.round(process.cpuPercent)} % of a core, \` + \`\${bytes(process.residentBytes)} of memory, event loop \${duration(process.maxLoopDelayMs)} late at most\`;
  return /* @__PURE__ */ jsx(Panel, {
    title: \`Requests to broker \${nodeId}\`,
    flush: true,
    aside: cost,
    children: /* @__PURE__ */ jsx(ColumnTable, {
      label: \`Requests to broker \${nodeId}\`,
      rows: busiest,
      keyOf: ({ name }) => name,
      columns: [
        { head: "API", cell: ({ name }) => name },
        { head: "Requests", class: "number", cell: (api) => rate(api.requestsPerSecond) },
        {
          head: "Errors",
          class: "number",
          cell: ({ errorsPerSecond }) => errorsPerSecond > 0 ? rate(errorsPerSecond) : count(0)
        },
        { head: "p50", class: "number", cell: ({ p50Ms }) => duration(p50Ms) },
        { head: "p95", class: "number", cell: ({ p95Ms }) => duration(p95Ms) },
        { head: "p99", class: "number", cell: ({ p99Ms }) => duration(p99Ms) }
      ]
    })
  });
}

var SHOWN3 = 10;
var SHOWN_PLACES = 5;
function Holds({ holds }) {
  if (holds.length === 0)
    return /* @__PURE__ */ jsx("span", {
      class: "quiet",
      children: "nobody"
    });
  return /* @__PURE__ */ jsxs(Fragment, {
    children: [
      holds.slice(0, SHOWN_PLACES).map(({ topic, partition, offset, waiting }) => /* @__PURE__ */ jsxs("div", {
        children: [
          /* @__PURE__ */ jsxs("a", {
            href: hrefOf(["topics", topic]),
            children: [
              topic,
              "-",
              partition
            ]
          }),
          " at offset ",
          count(offset),
          ",",
          " ",
          plural(waiting, "record"),
          " before the end"
        ]
      }, \`\${topic}/\${partition}\`)),
      holds.length > SHOWN_PLACES && /* @__PURE__ */ jsxs("div", {
        children: [
          "and ",
          plural(holds.length - SHOWN_PLACES, "partition"),
          " more"
        ]
      })
    ]
  });
}
function Name({ transaction: { transactionalId, producerId } }) {
  if (transactionalId !== null)
    return /* @__PURE__ */ jsx(Fragment, {
      children: transactionalId
    });
  return /* @__PURE__ */ jsxs(Fragment, {
    children: [
      "producer ",
      producerId,
      " ",
      /* @__PURE__ */ jsx(Chip, {
        tone: "bad",
        children: "without a coordinator"
      })
    ]
  });
}
function OpenTransactions({ topic }) {
  const nowMs = pulse.value?.atMs ?? 0;
  const open = transactions.value.flatMap((one) => {
    const holds = one.holds.filter((held) => topic === undefined || held.topic === topic);
    return topic !== undefined && holds.length === 0 ? [] : [{ ...one, holds }];
  });
  if (open.length === 0)
    return null;
  return /* @__PURE__ */ jsx(Panel, {
    title: "Open transactions",
    flush: true,
    aside: plural(open.length, "transaction"),
    children: /* @__PURE__ */ jsx(ColumnTable, {
      label: "Open transactions",
      rows: open.slice(0, SHOWN3),
      keyOf: ({ producerId }) => producerId,
      columns: [
        { head: "Transaction", cell: (one) => /* @__PURE__ */ jsx(Name, {
          transaction: one
        }) },
        {
          head: "Open for",
          class: "number",
          cell: ({ startMs }) => duration(Math.max(0, nowMs - startMs))
        },
        {
          head: "Aborted after",
          class: "number",
          cell: ({ timeoutMs }) => timeoutMs < 0 ? "never" : duration(timeoutMs)
        },
        { head: "Partitions where read_committed waits", cell: ({ holds }) => /* @__PURE__ */ jsx(Holds, {
          holds
        }) }
      ]
    })
  });
}

function Headline() {
  const list = troubles.value;
  const brokers = brokerViews.value;
  if (list.length === 0) {
    const word = brokers.length === 1 ? "The broker serves" : \`All \${brokers.length} brokers serve\`;
    const partitions = topicShapes.value.flatMap(({ isInternal, partitions }) => partitions.map(() => ({ isInternal })));
    const inSync = \`; \${withInternal("partition", partitions)}, every replica in sync\`;
    return /* @__PURE__ */ jsxs(Fragment, {
      children: [
        word,
        partitions.length > 0 && inSync,
        "."
      ]
    });
  }
  return /* @__PURE__ */ jsx("span", {
    class: "row",
    children: list.map(({ tone, text, href }) => /* @__PURE__ */ jsx("a", {
      href,
      children: /* @__PURE__ */ jsx(Chip, {
        tone,
        children: text
      })
    }, text))
  });
}
function Totals() {
  beat.value;
  const { value: now } = pulse;
  const topics = topicViews.value;
  const serving = brokerViews.value.filter(({ isFenced }) => !isFenced).length;
  const brokers = brokerViews.value.length;
  const stored = topics.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
  const lag = groupViews.value.reduce((sum, group) => sum + group.lag, 0);
  return /* @__PURE__ */ jsx(Figures, {
    items: [
      {
        label: "Brokers serving",
        value: serving,
        unit: \`of \${brokers}\`,
        tone: serving < brokers ? "warn" : undefined
      },
      { label: "Records in", value: rate(latestRate("in")) },
      { label: "Records to groups", value: rate(latestRate("out")) },
      { label: "Lag of all groups", value: compact(lag) },
      { label: "Stored, one copy", value: bytes(stored) },
      { label: "Clients here", value: count(now?.local?.totals.connections) }
    ]
  });
}
function Lagging() {
  const groups = groupViews.value.toSorted((a, b) => b.lag - a.lag).slice(0, 6);
  if (groups.length === 0) {
    return /* @__PURE__ */ jsx(Empty, {
      title: "No consumer groups",
      children: /* @__PURE__ */ jsx("p", {
        class: "quiet",
        children: "A group appears when its first member joins or commits an offset."
      })
    });
  }
  return /* @__PURE__ */ jsx(ColumnTable, {
    label: "Groups by lag",
    rows: groups,
    keyOf: ({ groupId }) => groupId,
    columns: [
      { head: "Group", cell: ({ groupId }) => /* @__PURE__ */ jsx("a", {
        href: hrefOf(["groups", groupId]),
        children: groupId
      }) },
      { head: "Lag", class: "number", cell: ({ lag }) => count(lag) },
      { head: "State", cell: ({ state }) => state },
      { head: "Members", class: "number", cell: ({ members }) => members.length }
    ]
  });
}
var charts = [
  {
    title: "Records a second",
    aside: () => "whole cluster",
    format: rate,
    lines: [
      { series: "in", label: "Produced", colour: "--water" },
      { series: "out", label: "Consumed by groups", colour: "--water-2" }
    ]
  },
  {
    title: "Bytes a second",
    aside: (node) => \`broker \${node}\`,
    format: byteRate,
    steps: "binary",
    lines: [
      { series: "bytesIn", label: "In", colour: "--water" },
      { series: "bytesOut", label: "Out", colour: "--water-2" }
    ]
  },
  {
    title: "Time to produce",
    aside: (node) => \`broker \${node}\`,
    format: duration,
    filled: false,
    lines: [
      { series: "produceP50", label: "p50", colour: "--water" },
      { series: "produceP99", label: "p99", colour: "--gold" }
    ]
  },
  {
    title: "Time to fetch",
    aside: (node) => \`broker \${node}, waiting for records included\`,
    format: duration,
    filled: false,
    lines: [
      { series: "fetchP50", label: "p50", colour: "--water" },
      { series: "fetchP99", label: "p99", colour: "--gold" }
    ]
  }
];
function Overview() {
  const isEmpty = layout.value !== null && topicViews.value.every(({ isInternal }) => isInternal);
  const node = layout.value?.nodeId ?? UNKNOWN;
  return /* @__PURE__ */ jsxs(Fragment, {
    children: [
      /* @__PURE__ */ jsx(PageHead, {
        title: "Overview",
        lead: layout.value === null ? "Loading." : /* @__PURE__ */ jsx(Headline, {}),
        children: /* @__PURE__ */ jsx(SpanChoice, {})
      }),
      /* @__PURE__ */ jsxs("div", {
        class: "stack",
        children: [
          /* @__PURE__ */ jsx(Totals, {}),
          isEmpty && /* @__PURE__ */ jsx(FirstRecord, {}),
          /* @__PURE__ */ jsx(OpenTransactions, {}),
          /* @__PURE__ */ jsxs("div", {
            class: "grid",
            children: [
              charts.map(({ aside, ...chart }) => /* @__PURE__ */ jsx(Panel, {
                title: chart.title,
                aside: aside(node),
                children: /* @__PURE__ */ jsx(Chart, {
                  ...chart
                })
              }, chart.title)),
              /* @__PURE__ */ jsx(Panel, {
                title: "Busiest topics",
                flush: true,
                aside: /* @__PURE__ */ jsx("a", {
                  href: "#/topics",
                  children: "all topics"
                }),
                children: /* @__PURE__ */ jsx(BusyTopics, {})
              }),
              /* @__PURE__ */ jsx(Panel, {
                title: "Groups by lag",
                flush: true,
                aside: /* @__PURE__ */ jsx("a", {
                  href: "#/groups",
                  children: "all groups"
                }),
                children: /* @__PURE__ */ jsx(Lagging, {})
              })
            ]
          }),
          /* @__PURE__ */ jsx(NodePanel, {})
        ]
      })
    ]
  });
}

function Replicas({ partition }) {
  return /* @__PURE__ */ jsx("span", {
    class: "gates",
    children: partition.replicas.map((id) => /* @__PURE__ */ jsxs(Gate, {
      partition,
      broker: id,
      children: [
        id,
        /* @__PURE__ */ jsx("span", {
          class: "hidden",
          children: roles[roleOf(partition, id)]
        })
      ]
    }, id))
  });
}
function RemoteFailures({ topic: { partitions } }) {
  const failures = new Set(partitions.map(({ remote }) => remote?.failure ?? "").filter((one) => one !== ""));
  return /* @__PURE__ */ jsx(Fragment, {
    children: [...failures].map((failure) => /* @__PURE__ */ jsxs(Note, {
      tone: "bad",
      children: [
        "Remote storage fails, and the disk keeps what is not copied: ",
        failure
      ]
    }, failure))
  });
}
var columns2 = [
  {
    head: "Partition",
    cell: ({ topic, index }) => /* @__PURE__ */ jsx("a", {
      href: hrefOf(["topics", topic, "records"], { partition: String(index) }),
      children: index
    })
  },
  { head: "Leader", cell: ({ leader }) => leader < 0 ? "none" : \`Broker \${leader}\` },
  { head: "Replicas", cell: (partition) => /* @__PURE__ */ jsx(Replicas, {
    partition
  }) },
  { head: "Epoch", class: "number", cell: ({ leaderEpoch }) => leaderEpoch },
  { head: "First offset", class: "number", cell: ({ start }) => count(start) },
  { head: "High watermark", class: "number", cell: ({ end }) => count(end) },
  { head: "In", class: "number", cell: ({ topic, index }) => rate(latestRate(\`in:\${topic}/\${index}\`)) }
];
var sizeOf = ({ sizeBytes }) => bytes(sizeBytes);
var tieredColumns = [
  { head: "On disk", class: "number", cell: sizeOf },
  { head: "In remote storage", class: "number", cell: ({ remote }) => bytes(remote?.sizeBytes) },
  { head: "Not copied yet", class: "number", cell: ({ remote }) => bytes(remote?.copyLagBytes) }
];
function PartitionTable({ topic: { name, partitions } }) {
  const isTiered = partitions.some(({ remote }) => remote !== null);
  const sizes = isTiered ? tieredColumns : [{ head: "Size", class: "number", cell: sizeOf }];
  return /* @__PURE__ */ jsx(ColumnTable, {
    label: \`Partitions of \${name}\`,
    rows: partitions,
    keyOf: ({ index }) => index,
    columns: [...columns2, ...sizes]
  });
}

var lineColours = ["--water", "--water-2", "--gold", "--good", "--bad"];
function QuorumTable() {
  const { value: now } = pulse;
  const quorum = now?.quorum ?? null;
  if (now === null)
    return /* @__PURE__ */ jsx(Empty, {
      title: "Loading"
    });
  if (quorum === null) {
    return /* @__PURE__ */ jsx("div", {
      class: "body",
      children: /* @__PURE__ */ jsx(Note, {
        tone: "bad",
        children: "No active controller answers. Partitions go on serving as they are; nothing can be created, elected or changed until a majority of the voters is there again."
      })
    });
  }
  const ago = ({ id }, ms) => {
    if (id === quorum.leaderId)
      return "";
    return ms < 0 ? "never" : \`\${duration(Math.max(0, now.atMs - ms))} ago\`;
  };
  return /* @__PURE__ */ jsx(ColumnTable, {
    label: "Voters and observers",
    rows: quorum.replicas,
    keyOf: ({ id }) => id,
    columns: [
      { head: "Node", cell: ({ id }) => \`Node \${id}\` },
      {
        head: "Role",
        cell: ({ id, isVoter }) => id === quorum.leaderId ? /* @__PURE__ */ jsx(Chip, {
          tone: "accent",
          children: "Leader"
        }) : /* @__PURE__ */ jsx(Chip, {
          children: isVoter ? "Voter" : "Observer"
        })
      },
      { head: "Log end offset", class: "number", cell: ({ logEndOffset }) => count(logEndOffset) },
      { head: "Behind", class: "number", cell: ({ lag }) => count(lag) },
      { head: "Last fetch", cell: (one) => ago(one, one.lastFetchMs) },
      { head: "Last caught up", cell: (one) => ago(one, one.lastCaughtUpMs) }
    ]
  });
}
function Followers() {
  const leaders = new Map(partitionShapes.value.map(({ topic, index, leader }) => [\`\${topic}/\${index}\`, leader]));
  const following = Map.groupBy((storage.value?.replicas ?? []).filter(({ broker, topic, partition }) => leaders.get(\`\${topic}/\${partition}\`) !== broker), ({ broker }) => broker);
  const rows = brokerViews.value.map(({ id, dataBytes }) => {
    const lags = (following.get(id) ?? []).map(({ lag }) => Math.max(0, lag));
    return { id, dataBytes, lags };
  });
  return /* @__PURE__ */ jsx(ColumnTable, {
    label: "Followers by broker",
    rows,
    keyOf: ({ id }) => id,
    columns: [
      { head: "Broker", cell: ({ id }) => \`Broker \${id}\` },
      { head: "Follows", class: "number", cell: ({ lags }) => count(lags.length) },
      { head: "Behind", class: "number", cell: ({ lags }) => count(lags.filter((lag) => lag > 0).length) },
      { head: "Lag", class: "number", cell: ({ lags }) => count(lags.reduce((sum, lag) => sum + lag, 0)) },
      { head: "Most of one", class: "number", cell: ({ lags }) => count(Math.max(0, ...lags)) },
      { head: "Logs", class: "number", cell: ({ dataBytes }) => bytes(dataBytes) }
    ]
  });
}
function Troubled() {
  const troubled = partitionShapes.value.filter(({ health }) => health !== "well").slice(0, 100);
  if (troubled.length === 0)
    return /* @__PURE__ */ jsx(Empty, {
      title: "Every replica is in sync"
    });
  return /* @__PURE__ */ jsx(ColumnTable, {
    label: "Partitions that are not in sync",
    rows: troubled,
    keyOf: ({ topic, index }) => \`\${topic}/\${index}\`,
    columns: [
      {
        head: "Partition",
        cell: ({ topic, index }) => /* @__PURE__ */ jsxs("a", {
          href: hrefOf(["topics", topic]),
          children: [
            topic,
            "-",
            index
          ]
        })
      },
      {
        head: "State",
        cell: ({ health }) => /* @__PURE__ */ jsx(Chip, {
          tone: health === "under-replicated" ? "warn" : "bad",
          children: health.replaceAll("-", " ")
        })
      },
      { head: "Replicas", cell: (partition) => /* @__PURE__ */ jsx(Replicas, {
        partition
      }) },
      { head: "Leader epoch", class: "number", cell: ({ leaderEpoch }) => leaderEpoch }
    ]
  });
}
function Quorum() {
  beat.value;
  const quorum = pulse.value?.quorum ?? null;
  const others = (quorum?.replicas ?? []).filter(({ id }) => id !== quorum?.leaderId);
  return /* @__PURE__ */ jsxs(Fragment, {
    children: [
      /* @__PURE__ */ jsx(PageHead, {
        title: "Quorum and replication",
        lead: "The metadata log is agreed on by a majority of the voters (KRaft); partitions are copied from their leaders."
      }),
      /* @__PURE__ */ jsxs("div", {
        class: "stack",
        children: [
          /* @__PURE__ */ jsx(Figures, {
            items: [
              {
                label: "Leader",
                value: quorum === null ? "none" : \`Node \${quorum.leaderId}\`,
                tone: quorum ? undefined : "bad"
              },
              { label: "Epoch", value: count(quorum?.leaderEpoch) },
              { label: "High watermark", value: count(quorum?.highWatermark) },
              { label: "Applied here", value: count(pulse.value?.metadataOffset) }
            ]
          }),
          /* @__PURE__ */ jsx(Panel, {
            title: "Voters and observers",
            flush: true,
            children: /* @__PURE__ */ jsx(QuorumTable, {})
          }),
          others.length > 0 && /* @__PURE__ */ jsx(Panel, {
            title: "Lag in the metadata log, in records",
            aside: /* @__PURE__ */ jsx(SpanChoice, {}),
            children: /* @__PURE__ */ jsx(Chart, {
              title: "Lag in the metadata log, in records",
              format: (value) => count(value),
              height: 110,
              steps: "whole",
              filled: false,
              lines: others.slice(0, lineColours.length).map(({ id }, index) => ({
                series: \`quorumLag:\${id}\`,
                label: \`Node \${id}\`,
                colour: lineColours[index]
              }))
            })
          }),
          /* @__PURE__ */ jsx(Panel, {
            title: "Followers",
            flush: true,
            children: /* @__PURE__ */ jsx(Followers, {})
          }),
          /* @__PURE__ */ jsx(Panel, {
            title: "Partitions not in sync",
            flush: true,
            children: /* @__PURE__ */ jsx(Troubled, {})
          })
        ]
      })
    ]
  });
}


function HeaderFields({ headers }) {
  const change = (at, part) => headers.value = headers.value.map((one, index) => index === at ? { ...one, ...part } : one);
  return /* @__PURE__ */ jsxs("fieldset", {
    class: "field",
    children: [
      /* @__PURE__ */ jsx("legend", {
        class: "label",
        children: "Headers"
      }),
      headers.value.map(({ key, value }, index) => /* @__PURE__ */ jsxs("div", {
        class: "header-row",
        children: [
          ["key", "value"].map((part) => /* @__PURE__ */ jsx("input", {
            class: "input mono",
            autocomplete: "off",
            spellcheck: false,
            "aria-label": \`\${part === "key" ? "Name" : "Value"} of header \${index + 1}\`,
            placeholder: part === "key" ? "name" : "value",
            value: part === "key" ? key : value,
            onInput: (event) => change(index, { [part]: event.currentTarget.value })
          }, part)),
          /* @__PURE__ */ jsx("button", {
            type: "button",
            class: "button compact",
            "aria-label": \`Remove header \${index + 1}\`,
            onClick: () => headers.value = headers.value.filter((_, other) => other !== index),
            children: "✕"
          })
        ]
      }, index)),
      /* @__PURE__ */ jsx("div", {
        children: /* @__PURE__ */ jsx("button", {
          type: "button",
          class: "button compact",
          onClick: () => headers.value = [...headers.value, { key: "", value: "" }],
          children: "Add a header"
        })
      })
    ]
  });
}
function jsonOf(text) {
  try {
    return parseExact(text);
  } catch (error) {
    throw new Error(\`The value is not JSON: \${messageOf(error)}\`);
  }
}
function ProduceDialog({ topic, onClose }) {
  const subject = \`\${topic.name}-value\`;
  const { answer: subjects } = useAnswer(\`/subjects?\${new URLSearchParams({ subjectPrefix: subject })}\`);
  const hasSchema = subjects?.includes(subject) === true;
  const usesSchema = useSignal(true);
  const key = useSignal("");
  const value = useSignal("");
  const partition = useSignal("");
  const headers = useSignal([]);
  const stored = useSignal(null);
  const send = async () => {
    stored.value = await request("POST", \`\${path("topics", topic.name)}/produce\`, {
      ...key.value === "" ? {} : { key: key.value },
      ...hasSchema && usesSchema.value ? { value: jsonOf(value.value), valueSchema: { subject } } : { value: value.value },
      headers: headers.value.filter((one) => one.key !== "" || one.value !== ""),
      ...partition.value === "" ? {} : { partition: Number(partition.value) }
    });
    value.value = "";
    return "stay";
  };
  return /* @__PURE__ */ jsxs(FormDialog, {
    title: \`Send a record to \${topic.name}\`,
    action: "Send",
    onSubmit: send,
    onClose,
    children: [
      /* @__PURE__ */ jsx(TextField, {
        label: "Key",
        value: key,
        hint: "Decides the partition; optional"
      }),
      /* @__PURE__ */ jsx(TextArea, {
        label: "Value",
        value,
        placeholder: '{"id": 7, "state": "paid"}'
      }),
      hasSchema && /* @__PURE__ */ jsx(Check, {
        label: \`Write the value with the schema \${subject}\`,
        value: usesSchema
      }),
      /* @__PURE__ */ jsx(HeaderFields, {
        headers
      }),
      /* @__PURE__ */ jsx(Choice, {
        label: "Partition",
        value: partition,
        options: [
          ["", "by the key"],
          ...topic.partitions.map(({ index }) => [String(index), String(index)])
        ]
      }),
      stored.value !== null && /* @__PURE__ */ jsxs(Note, {
        tone: "good",
        children: [
          "Stored in partition ",
          stored.value.partition,
          " at offset ",
          stored.value.offset ?? "?",
          "."
        ]
      })
    ]
  });
}



function storedRecord({ timestamp, decodedKey, decodedValue, ...fields }) {
  return {
    ...fields,
    timestamp: longOf(timestamp) ?? -1,
    ...decodedKey === undefined ? {} : { decodedKey: printExact(decodedKey) },
    ...decodedValue === undefined ? {} : { decodedValue: printExact(decodedValue) }
  };
}
function decodedOf(record, part) {
  return part === "key" ? record.decodedKey : record.decodedValue;
}

var UNPROCESSABLE = 422;
async function readPage(topic, partition, position, { limit, readAs }) {
  const read = async (offset) => {
    const query = new URLSearchParams({ offset, limit: String(limit), ...readAs });
    const address = \`\${path("topics", topic, "partitions", partition)}/consume?\${query}\`;
    const page = await request("GET", address);
    return { ...page, records: page.records.map(storedRecord) };
  };
  try {
    return await read(position);
  } catch (error) {
    const isOutside = error instanceof ApiError && error.status === UNPROCESSABLE && /^\\d+$/.test(position);
    if (!isOutside)
      throw error;
    const bounds = await read("latest");
    return Number(position) < bounds.startOffset ? await read(String(bounds.startOffset)) : bounds;
  }
}

var SEARCH_PAGE = 500;
var MAX_SCANNED = 20000;

class RecordScan {
  found = [];
  scanned = 0;
  #options;
  #read;
  #cursors;
  constructor(options, read) {
    this.#options = options;
    this.#read = read;
    this.#cursors = options.partitions.map((partition) => ({ partition, range: null, isDone: false }));
  }
  get isDone() {
    return this.#cursors.every(({ isDone }) => isDone);
  }
  async run(signal, onProgress) {
    const { wanted } = this.#options;
    const scanned = this.scanned;
    const before = this.found.length;
    while (!this.isDone && !signal.aborted) {
      await Promise.all(this.#cursors.filter(({ isDone }) => !isDone).map((cursor) => this.#step(cursor)));
      this.#sort();
      onProgress();
      if (this.found.length - before >= wanted || this.scanned - scanned >= MAX_SCANNED)
        return;
    }
  }
  get #isNewestFirst() {
    return this.#options.from === "newest";
  }
  get #pageSize() {
    const { key, value, wanted, partitions } = this.#options;
    return key === "" && value === "" ? Math.max(1, Math.ceil(wanted / partitions.length)) : SEARCH_PAGE;
  }
  async#step(cursor) {
    const size = this.#pageSize;
    if (this.#isNewestFirst)
      await this.#stepBack(cursor, size);
    else
      await this.#stepForward(cursor, size);
  }
  async#stepForward(cursor, size) {
    const position = cursor.range === null ? this.#options.from : String(cursor.range.low);
    const page = await this.#read(cursor.partition, position, size);
    this.#take(page.records);
    cursor.range = { low: page.nextOffset, high: page.endOffset };
    cursor.isDone = page.nextOffset >= page.endOffset || page.records.length === 0;
  }
  async#stepBack(cursor, size) {
    if (cursor.range === null) {
      const page = await this.#read(cursor.partition, "latest", 1);
      cursor.range = { low: page.startOffset, high: page.endOffset };
    }
    const { low, high } = cursor.range;
    const begin = Math.max(low, high - size);
    let next = begin;
    while (next < high) {
      const page = await this.#read(cursor.partition, String(next), high - next);
      this.#take(page.records.filter(({ offset }) => offset < high));
      if (page.nextOffset <= next)
        break;
      next = page.nextOffset;
    }
    cursor.range = { low, high: begin };
    cursor.isDone = begin <= low;
  }
  #take(records) {
    this.scanned += records.length;
    this.found.push(...records.filter(matcher(this.#options)));
  }
  #sort() {
    const sign = this.#isNewestFirst ? -1 : 1;
    this.found.sort((a, b) => sign * (Number(a.timestamp > b.timestamp) - Number(a.timestamp < b.timestamp) || a.partition - b.partition || a.offset - b.offset));
  }
}
function matcher({ key, value }) {
  const [inKey, inValue] = [key.toLowerCase(), value.toLowerCase()];
  return (record) => (contains(record.key, inKey) || contains(record.decodedKey, inKey)) && (contains(record.value, inValue) || contains(record.decodedValue, inValue));
}
function contains(text, part) {
  return part === "" || typeof text === "string" && text.toLowerCase().includes(part);
}

var MAX_KEPT = 200;
var UPDATE_INTERVAL_MS = 250;

class RecordTail {
  found = [];
  scanned = 0;
  #source;
  #timer;
  constructor({ topic, partitions, readAs, onRecords, onProblem, ...filter }) {
    const isWanted = matcher(filter);
    const query = new URLSearchParams({ from: "latest", partition: partitions.join(","), ...readAs });
    const source = this.#source = new EventSource(here(\`\${path("topics", topic)}/stream?\${query}\`));
    source.addEventListener("record", (event) => {
      const record = storedRecord(parseExact(event.data));
      this.scanned++;
      if (isWanted(record))
        this.found.unshift(record);
      if (this.found.length > MAX_KEPT)
        this.found.pop();
      this.#timer ??= setTimeout(() => {
        this.#timer = undefined;
        onRecords();
      }, UPDATE_INTERVAL_MS);
    });
    source.addEventListener("problem", (event) => {
      const { detail } = JSON.parse(event.data);
      this.close();
      onProblem(detail ?? "The stream ended.");
    });
    source.onerror = () => {
      if (source.readyState === EventSource.CLOSED) {
        onProblem("The broker does not let this topic be followed now.");
      }
    };
  }
  close() {
    clearTimeout(this.#timer);
    this.#source.close();
  }
}

var RECORDS_PER_SCAN = 50;
var ALL2 = "all";
var FOLLOW = "follow";
var NEWEST = "newest";
var terms = ["partition", "from", "offset", "key", "value", "keyAs", "valueAs"];
function localTime(text) {
  const at = new Date(text ?? NaN);
  if (Number.isNaN(at.getTime()))
    return "";
  const shifted = new Date(at.getTime() - at.getTimezoneOffset() * 60000);
  return shifted.toISOString().slice(0, 19);
}

class RecordSearch {
  partition = signal4(ALL2);
  from = signal4(NEWEST);
  offset = signal4("0");
  time = signal4("");
  key = signal4("");
  value = signal4("");
  keyAs = signal4("");
  valueAs = signal4("");
  isBusy = signal4(false);
  problem = signal4(null);
  changes = signal4(0);
  #topic;
  #scan = null;
  #tail = null;
  #stop = new AbortController;
  constructor(topic, query) {
    this.#topic = topic;
    for (const name of terms)
      this[name].value = query.get(name) ?? this[name].value;
    this.time.value = localTime(query.get("time"));
  }
  get inAddress() {
    const { from: { value: from }, partition, key, value, offset } = this;
    const atMs = new Date(this.time.value).getTime();
    return {
      partition: partition.value === ALL2 ? null : partition.value,
      from: from === NEWEST ? null : from,
      offset: from === "offset" ? offset.value : null,
      time: from === "time" && !Number.isNaN(atMs) ? new Date(atMs).toISOString() : null,
      key: key.value || null,
      value: value.value || null,
      keyAs: this.keyAs.value || null,
      valueAs: this.valueAs.value || null
    };
  }
  get found() {
    return (this.#tail ?? this.#scan)?.found ?? [];
  }
  get scanned() {
    return (this.#tail ?? this.#scan)?.scanned ?? 0;
  }
  get isFollowing() {
    return this.#tail !== null;
  }
  get isDone() {
    return this.#tail === null && this.#scan?.isDone !== false;
  }
  async start(count) {
    this.stop();
    const { value: chosen } = this.partition;
    const partitions = chosen === ALL2 ? Array.from({ length: count }, (_, index) => index) : [Number(chosen)];
    const terms = { partitions, key: this.key.value, value: this.value.value };
    this.problem.value = null;
    this.#scan = null;
    this.#tail = null;
    if (this.from.value === FOLLOW)
      return this.#follow(terms);
    const readAs = this.#readAs;
    this.#scan = new RecordScan({ ...terms, from: this.#position, wanted: RECORDS_PER_SCAN }, (partition, position, limit) => readPage(this.#topic, partition, position, { limit, readAs }));
    await this.resume();
  }
  async resume() {
    const { signal } = this.#stop = new AbortController;
    this.isBusy.value = true;
    this.problem.value = null;
    try {
      await this.#scan?.run(signal, () => !signal.aborted && this.changes.value++);
    } catch (error) {
      if (!signal.aborted)
        this.problem.value = messageOf(error);
    } finally {
      if (this.#stop.signal === signal)
        this.isBusy.value = false;
    }
  }
  stop() {
    this.#stop.abort();
    this.#tail?.close();
    this.isBusy.value = false;
  }
  #follow(terms) {
    this.isBusy.value = true;
    this.#tail = new RecordTail({
      ...terms,
      topic: this.#topic,
      readAs: this.#readAs,
      onRecords: () => this.changes.value++,
      onProblem: (words) => {
        this.problem.value = words;
        this.isBusy.value = false;
      }
    });
    this.changes.value++;
  }
  get #readAs() {
    const chosen = Object.entries({ keyAs: this.keyAs.value, valueAs: this.valueAs.value });
    return Object.fromEntries(chosen.filter(([, type]) => type !== ""));
  }
  get #position() {
    if (this.from.value === "offset")
      return this.offset.value === "" ? "0" : this.offset.value;
    if (this.from.value !== "time")
      return this.from.value;
    const atMs = new Date(this.time.value).getTime();
    return Number.isNaN(atMs) ? "earliest" : \`@\${atMs}\`;
  }
}


var CONTROLS = /[\\p{Cc}\\p{Bidi_Control}\\p{Zl}\\p{Zp}]/gu;
var ESCAPES = { "\\n": "\\\\n", "\\r": "\\\\r", "\\t": "\\\\t" };
function escaped(character) {
  return ESCAPES[character] ?? \`\\\\u\${character.charCodeAt(0).toString(16).padStart(4, "0")}\`;
}
function visible(text) {
  return text.replace(CONTROLS, escaped);
}
function visibleLines(text) {
  return text.replace(CONTROLS, (one) => one === \`
\` || one === "\\t" ? one : escaped(one));
}

var MAX_CHARACTERS = 200000;
var lexemes = /"(?:[^"\\\\]|\\\\.)*"|-?\\d[\\d.eE+-]*|true|false|null|[{}[\\],:]|\\s+/gy;
function isJson(text) {
  if (text.length > MAX_CHARACTERS || !/^\\s*[[{]/.test(text))
    return false;
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}
function prettyJson(text) {
  const tokens = [];
  const lex = text.match(lexemes)?.filter((one) => one.trim() !== "") ?? [];
  let depth = 0;
  const put = (kind, part) => tokens.push({ kind, text: part });
  const newLine = () => put("mark", \`
\${"  ".repeat(depth)}\`);
  for (const [index, one] of lex.entries()) {
    const next = lex[index + 1];
    if (one === "{" || one === "[") {
      const isEmpty = next === "}" || next === "]";
      depth += isEmpty ? 0 : 1;
      put("mark", one);
      if (!isEmpty)
        newLine();
    } else if (one === "}" || one === "]") {
      const before = lex[index - 1];
      if (before !== "{" && before !== "[") {
        depth--;
        newLine();
      }
      put("mark", one);
    } else if (one === ",") {
      put("mark", one);
      newLine();
    } else if (one === ":")
      put("mark", ": ");
    else
      put(kindOf(one, next), one);
  }
  return tokens;
}
function kindOf(lexeme, next) {
  if (lexeme.startsWith('"'))
    return next === ":" ? "name" : "text";
  return /^[tfn]/.test(lexeme) ? "word" : "number";
}

function ValueView({ text, base64 }) {
  if (base64 !== undefined) {
    return /* @__PURE__ */ jsxs(Fragment, {
      children: [
        /* @__PURE__ */ jsx("p", {
          class: "quiet small",
          children: "Not text; shown as base64."
        }),
        /* @__PURE__ */ jsx("pre", {
          children: base64
        })
      ]
    });
  }
  if (text === null || text === undefined)
    return /* @__PURE__ */ jsx("p", {
      class: "quiet",
      children: "null"
    });
  if (text === "")
    return /* @__PURE__ */ jsx("p", {
      class: "quiet",
      children: "empty"
    });
  if (!isJson(text))
    return /* @__PURE__ */ jsx("pre", {
      children: visibleLines(text.replaceAll(\`\\r
\`, \`
\`))
    });
  return /* @__PURE__ */ jsx("pre", {
    class: "json",
    children: prettyJson(text).map(({ kind, text: part }, index) => kind === "mark" ? part : /* @__PURE__ */ jsx("span", {
      class: kind,
      children: visibleLines(part)
    }, index))
  });
}

var TYPES = { AVRO: "Avro", JSON: "JSON Schema", PROTOBUF: "Protobuf" };
function RecordPart({ record, part }) {
  const title = part === "key" ? "Key" : "Value";
  const decoded = decodedOf(record, part);
  const schema = record[\`\${part}Schema\`];
  const problem = record[\`\${part}Problem\`];
  const shown = /* @__PURE__ */ jsxs("div", {
    children: [
      /* @__PURE__ */ jsx("h3", {
        children: title
      }),
      problem !== undefined && /* @__PURE__ */ jsx(Note, {
        children: visible(problem)
      }),
      decoded === undefined ? /* @__PURE__ */ jsx(ValueView, {
        text: record[part],
        base64: record[\`\${part}Base64\`]
      }) : /* @__PURE__ */ jsx(ValueView, {
        text: decoded,
        base64: undefined
      })
    ]
  });
  if (schema === undefined)
    return shown;
  return /* @__PURE__ */ jsxs("div", {
    class: "grid",
    children: [
      shown,
      /* @__PURE__ */ jsx(SchemaView, {
        schema,
        title: \`Schema of the \${part}\`
      })
    ]
  });
}
function SchemaView({ schema: { type, id, subject, version }, title }) {
  const address = \`\${path("subjects", subject, "versions", version)}?deleted=true\`;
  const { answer, problem } = useAnswer(address);
  return /* @__PURE__ */ jsxs("div", {
    children: [
      /* @__PURE__ */ jsx("h3", {
        children: title
      }),
      /* @__PURE__ */ jsxs("p", {
        class: "quiet small",
        children: [
          /* @__PURE__ */ jsx("span", {
            class: "mono",
            children: subject
          }),
          ", version ",
          version,
          " · ",
          TYPES[type] ?? type,
          " · id ",
          id
        ]
      }),
      problem && /* @__PURE__ */ jsx("p", {
        class: "quiet",
        children: problem
      }),
      answer && /* @__PURE__ */ jsx(ValueView, {
        text: answer.schema,
        base64: undefined
      })
    ]
  });
}

var PREVIEW = 160;
function preview(record, part) {
  const base64 = record[\`\${part}Base64\`];
  const stored = base64 === undefined ? record[part] ?? "null" : \`base64 \${base64}\`;
  return visibleLines((decodedOf(record, part) ?? stored).slice(0, PREVIEW).replaceAll(\`\\r
\`, \`
\`));
}
function isForRow(event) {
  const isMarking = getSelection()?.isCollapsed === false;
  return !isMarking && event.target.closest("button, a") === null;
}
function linkTo({ partition, offset }) {
  const query = { partition: String(partition), from: "offset", offset: String(offset) };
  return hrefOf(route.value.path, query);
}
function RecordRows({ record }) {
  const open = useSignal(false);
  const toggle = () => open.value = !open.value;
  const { partition, offset, headers } = record;
  return /* @__PURE__ */ jsxs(Fragment, {
    children: [
      /* @__PURE__ */ jsxs("tr", {
        class: \`record \${open.value ? "open" : ""}\`,
        onClick: (event) => isForRow(event) && toggle(),
        children: [
          /* @__PURE__ */ jsx("td", {
            children: /* @__PURE__ */ jsx("button", {
              type: "button",
              class: "expand",
              "aria-expanded": open.value,
              "aria-label": \`Record \${offset} of partition \${partition}\`,
              onClick: toggle,
              children: open.value ? "▾" : "▸"
            })
          }),
          /* @__PURE__ */ jsx("td", {
            class: "number partition",
            children: partition
          }),
          /* @__PURE__ */ jsx("td", {
            class: "number",
            children: count(offset)
          }),
          /* @__PURE__ */ jsx("td", {
            class: "time",
            children: timestamp(record.timestamp)
          }),
          /* @__PURE__ */ jsx("td", {
            class: "mono clip key",
            children: preview(record, "key")
          }),
          /* @__PURE__ */ jsx("td", {
            class: "mono clip value",
            children: preview(record, "value")
          })
        ]
      }),
      open.value && /* @__PURE__ */ jsx("tr", {
        class: "detail",
        children: /* @__PURE__ */ jsx("td", {
          colSpan: 6,
          children: /* @__PURE__ */ jsxs("div", {
            class: "stack",
            children: [
              /* @__PURE__ */ jsxs("p", {
                class: "quiet small",
                children: [
                  "Partition ",
                  partition,
                  ", offset ",
                  count(offset),
                  ", ",
                  timestamp(record.timestamp),
                  " ·",
                  " ",
                  /* @__PURE__ */ jsx("a", {
                    href: linkTo(record),
                    children: "link to this record"
                  })
                ]
              }),
              /* @__PURE__ */ jsx(RecordPart, {
                record,
                part: "value"
              }),
              /* @__PURE__ */ jsx(RecordPart, {
                record,
                part: "key"
              }),
              headers.length > 0 && /* @__PURE__ */ jsxs("div", {
                children: [
                  /* @__PURE__ */ jsx("h3", {
                    children: "Headers"
                  }),
                  /* @__PURE__ */ jsx("dl", {
                    class: "facts",
                    children: headers.map((header, index) => /* @__PURE__ */ jsxs(Fragment, {
                      children: [
                        /* @__PURE__ */ jsx("dt", {
                          class: "mono",
                          children: visible(header.key)
                        }, \`\${index}-name\`),
                        /* @__PURE__ */ jsx("dd", {
                          class: "mono",
                          children: visibleLines(header.value ?? header.valueBase64 ?? "null")
                        }, \`\${index}-value\`)
                      ]
                    }))
                  })
                ]
              })
            ]
          })
        })
      })
    ]
  });
}
var heads = [
  { head: "Open", isHeadHidden: true },
  { head: "Partition", class: "number" },
  { head: "Offset", class: "number" },
  { head: "Time" },
  { head: "Key" },
  { head: "Value" }
];
function RecordTable({ records }) {
  return /* @__PURE__ */ jsx(Table, {
    label: "Records",
    class: "records",
    heads: headsOf(heads),
    children: records.map((record) => /* @__PURE__ */ jsx(RecordRows, {
      record
    }, \`\${record.partition}/\${record.offset}\`))
  });
}

var beginnings2 = [
  ["newest", "the newest"],
  ["earliest", "the oldest"],
  ["offset", "an offset"],
  ["time", "a time"],
  [FOLLOW, "what comes now"]
];
var types = [
  ["", "written"],
  ...["long", "int", "short", "double", "uuid", "hex", "string"].map((type) => [type, type])
];
function SearchForm({ search, topic }) {
  const partitions = [
    [ALL2, "all"],
    ...topic.partitions.map(({ index }) => [String(index), String(index)])
  ];
  const { from } = search;
  return /* @__PURE__ */ jsxs("form", {
    class: "row end",
    role: "search",
    onSubmit: (event) => {
      event.preventDefault();
      noteInAddress(search.inAddress);
      search.start(topic.partitions.length);
    },
    children: [
      /* @__PURE__ */ jsx(Choice, {
        label: "Partition",
        value: search.partition,
        options: partitions,
        class: "narrow"
      }),
      /* @__PURE__ */ jsx(Choice, {
        label: "Start at",
        value: from,
        options: beginnings2,
        class: "narrow"
      }),
      from.value === "offset" && /* @__PURE__ */ jsx(TextField, {
        label: "Offset",
        type: "number",
        min: 0,
        value: search.offset,
        class: "narrow"
      }),
      from.value === "time" && /* @__PURE__ */ jsx(TextField, {
        label: "Time",
        type: "datetime-local",
        value: search.time
      }),
      /* @__PURE__ */ jsx(TextField, {
        label: "Key contains",
        type: "search",
        value: search.key,
        class: "grow"
      }),
      /* @__PURE__ */ jsx(TextField, {
        label: "Value contains",
        type: "search",
        value: search.value,
        class: "grow"
      }),
      /* @__PURE__ */ jsx(Choice, {
        label: "Read keys as",
        value: search.keyAs,
        options: types,
        class: "narrow"
      }),
      /* @__PURE__ */ jsx(Choice, {
        label: "Read values as",
        value: search.valueAs,
        options: types,
        class: "narrow"
      }),
      /* @__PURE__ */ jsx("button", {
        type: "submit",
        class: "button main-action",
        children: from.value === FOLLOW ? "Follow" : "Look"
      }),
      search.isBusy.value && /* @__PURE__ */ jsx("button", {
        type: "button",
        class: "button",
        onClick: () => search.stop(),
        children: "Stop"
      })
    ]
  });
}
function wordsFor({ found, scanned, isDone, isFollowing, isBusy }) {
  const shown = plural(found.length, "record");
  if (isFollowing)
    return \`\${shown} of \${count(scanned)} that came\${isBusy.value ? " so far" : ""}\`;
  const words = \`\${shown} of \${count(scanned)} looked at\${isDone ? ", which is all" : ""}\`;
  return isBusy.value ? \`Looking: \${words}\` : words;
}
function Nothing({ search, topic }) {
  if (search.isBusy.value) {
    return /* @__PURE__ */ jsx(Empty, {
      title: search.isFollowing ? "Waiting for the next record" : "Looking"
    });
  }
  if (search.scanned > 0) {
    return /* @__PURE__ */ jsx(Empty, {
      title: "Nothing matches",
      children: /* @__PURE__ */ jsx("p", {
        class: "quiet",
        children: search.isDone ? "No record here has this in its key or value; upper and lower case do not matter." : "Continue the search, or start elsewhere."
      })
    });
  }
  return /* @__PURE__ */ jsx(Empty, {
    title: "No records here",
    children: /* @__PURE__ */ jsx("pre", {
      children: \`echo '{"hello":"world"}' | sluice produce \${topic.name}\`
    })
  });
}
function Records({ topic }) {
  const search = useMemo(() => new RecordSearch(topic.name, route.peek().query), []);
  useEffect(() => {
    search.start(topic.partitions.length);
    return () => search.stop();
  }, []);
  search.changes.value;
  return /* @__PURE__ */ jsxs("div", {
    class: "stack",
    children: [
      /* @__PURE__ */ jsx(SearchForm, {
        search,
        topic
      }),
      search.problem.value !== null && /* @__PURE__ */ jsx(Note, {
        tone: "bad",
        children: search.problem.value
      }),
      /* @__PURE__ */ jsxs(Panel, {
        title: "Records",
        flush: true,
        aside: /* @__PURE__ */ jsx("span", {
          role: search.isFollowing ? undefined : "status",
          children: wordsFor(search)
        }),
        children: [
          search.found.length > 0 ? /* @__PURE__ */ jsx(RecordTable, {
            records: search.found
          }) : /* @__PURE__ */ jsx(Nothing, {
            search,
            topic
          }),
          !search.isBusy.value && !search.isDone && !search.isFollowing && /* @__PURE__ */ jsx("div", {
            class: "more",
            children: /* @__PURE__ */ jsx("button", {
              type: "button",
              class: "button",
              onClick: () => void search.resume(),
              children: "Continue the search"
            })
          })
        ]
      })
    ]
  });
}

var FOR_EVER_MS = 32000000000000;
function inWords({ name, value }) {
  const amount = Number(value ?? NaN);
  if (!Number.isInteger(amount) || amount < 1000)
    return null;
  if (name.endsWith(".ms"))
    return amount > FOR_EVER_MS ? "for ever" : duration(amount);
  return name.endsWith("bytes") ? bytes(amount) : null;
}
function EditConfig({ topic, config, onDone, onClose }) {
  const value = useSignal(config.value ?? "");
  const unset = useSignal(false);
  const change = async () => {
    const configs = { [config.name]: unset.value ? null : value.value };
    await request("PATCH", path("topics", topic), { configs });
    onDone();
  };
  return /* @__PURE__ */ jsxs(FormDialog, {
    title: config.name,
    action: "Set",
    onSubmit: change,
    onClose,
    children: [
      /* @__PURE__ */ jsx(TextField, {
        label: "Value",
        value,
        disabled: unset.value
      }),
      config.source === "topic" && /* @__PURE__ */ jsx(Check, {
        label: "Reset to default",
        value: unset
      })
    ]
  });
}
function MorePartitions({ topic, onClose }) {
  const wanted = useSignal(String(topic.partitions.length + 1));
  const grow = async () => {
    await request("PATCH", path("topics", topic.name), { partitions: Number(wanted.value) });
  };
  return /* @__PURE__ */ jsxs(FormDialog, {
    title: "More partitions",
    action: "Add partitions",
    ready: Number(wanted.value) > topic.partitions.length,
    onSubmit: grow,
    onClose,
    children: [
      /* @__PURE__ */ jsx("p", {
        children: "Records that have the same key go to another partition from then on, so their order across the change is not kept. Partitions cannot be taken away again."
      }),
      /* @__PURE__ */ jsx(TextField, {
        label: "New number of partitions",
        type: "number",
        min: topic.partitions.length + 1,
        value: wanted
      })
    ]
  });
}
var isOwn = ({ source }) => source === "topic";
function ConfigTable({ topic, configs, edit }) {
  return /* @__PURE__ */ jsx(ColumnTable, {
    label: \`Configs of \${topic}\`,
    rows: configs,
    keyOf: ({ name }) => name,
    columns: [
      { head: "Config", class: "wrap", cell: ({ name }) => /* @__PURE__ */ jsx("code", {
        children: name
      }) },
      {
        head: "Value",
        class: "wrap",
        cell: (config) => /* @__PURE__ */ jsxs(Fragment, {
          children: [
            /* @__PURE__ */ jsx("code", {
              children: config.value ?? UNKNOWN
            }),
            /* @__PURE__ */ jsx("span", {
              class: "quiet words",
              children: inWords(config)
            })
          ]
        })
      },
      {
        head: "From",
        cell: (config) => isOwn(config) ? /* @__PURE__ */ jsx(Chip, {
          tone: "accent",
          children: "this topic"
        }) : config.source
      },
      {
        head: "Change",
        class: "number",
        isHeadHidden: true,
        cell: (config) => !config.isReadOnly && /* @__PURE__ */ jsx("button", {
          type: "button",
          class: "button compact",
          "aria-label": \`Change \${config.name}\`,
          onClick: () => edit(config),
          children: "Change"
        })
      }
    ]
  });
}
function TopicConfigs({ topic }) {
  const { answer, problem, askAgain } = useAnswer(path("topics", topic.name), { after: layout.value });
  const editing = useSignal(null);
  const growing = useSignal(false);
  const filter = useAddress("find");
  const shown = (answer?.configs ?? []).filter(({ name }) => name.includes(filter.value.toLowerCase())).sort((a, b) => Number(isOwn(b)) - Number(isOwn(a)) || (a.name < b.name ? -1 : 1));
  return /* @__PURE__ */ jsxs("div", {
    class: "stack",
    children: [
      problem && /* @__PURE__ */ jsx(Note, {
        tone: "bad",
        children: problem
      }),
      editing.value !== null && /* @__PURE__ */ jsx(EditConfig, {
        topic: topic.name,
        config: editing.value,
        onDone: askAgain,
        onClose: () => editing.value = null
      }),
      growing.value && /* @__PURE__ */ jsx(MorePartitions, {
        topic,
        onClose: () => growing.value = false
      }),
      /* @__PURE__ */ jsxs("div", {
        class: "row end",
        children: [
          /* @__PURE__ */ jsx(TextField, {
            label: "Find",
            type: "search",
            value: filter,
            placeholder: "part of a name",
            class: "grow"
          }),
          /* @__PURE__ */ jsx("button", {
            type: "button",
            class: "button",
            onClick: () => growing.value = true,
            children: "More partitions"
          })
        ]
      }),
      /* @__PURE__ */ jsx(Panel, {
        flush: true,
        children: shown.length === 0 ? /* @__PURE__ */ jsx(Empty, {
          title: answer === null ? "Asking the broker" : "No config has this in its name"
        }) : /* @__PURE__ */ jsx(ConfigTable, {
          topic: topic.name,
          configs: shown,
          edit: (config) => editing.value = config
        })
      })
    ]
  });
}


function parseConfigs(text) {
  const configs = {};
  for (const line of text.split(\`
\`).map((one) => one.trim())) {
    if (line === "")
      continue;
    const equals = line.indexOf("=");
    if (equals < 1)
      throw new Error(\`"\${line}" is not a config; wanted name=value\`);
    configs[line.slice(0, equals).trim()] = line.slice(equals + 1).trim();
  }
  return configs;
}
function CreateTopic({ onClose }) {
  const name = useSignal("");
  const partitions = useSignal("3");
  const live = brokerViews.value.filter(({ isFenced }) => !isFenced).length;
  const replicas = useSignal(String(Math.max(1, Math.min(3, live))));
  const configs = useSignal("");
  const create = async () => {
    await request("POST", path("topics", name.value), {
      partitions: Number(partitions.value),
      replicationFactor: Number(replicas.value),
      configs: parseConfigs(configs.value)
    });
    goTo(["topics", name.value]);
  };
  return /* @__PURE__ */ jsxs(FormDialog, {
    title: "Create a topic",
    action: "Create",
    ready: /^[\\w.-]{1,249}$/.test(name.value),
    onSubmit: create,
    onClose,
    children: [
      /* @__PURE__ */ jsx(TextField, {
        label: "Name",
        value: name,
        required: true,
        hint: "ASCII letters, digits, dots, underscores, hyphens"
      }),
      /* @__PURE__ */ jsxs("div", {
        class: "row top",
        children: [
          /* @__PURE__ */ jsx(TextField, {
            label: "Partitions",
            type: "number",
            min: 1,
            value: partitions,
            class: "grow",
            hint: "The most consumers of a group that can share the topic"
          }),
          /* @__PURE__ */ jsx(TextField, {
            label: "Replicas",
            type: "number",
            min: 1,
            value: replicas,
            class: "grow",
            hint: live === 1 ? "One broker serves" : \`\${live} brokers serve\`
          })
        ]
      }),
      /* @__PURE__ */ jsx(TextArea, {
        label: "Configs",
        value: configs,
        placeholder: "retention.ms=86400000",
        hint: "One name=value per line; others keep their defaults"
      })
    ]
  });
}

var MAX_ROWS = 300;
var columns3 = [
  {
    id: "name",
    head: "Topic",
    value: ({ name }) => name,
    cell: ({ name }) => /* @__PURE__ */ jsx("a", {
      href: hrefOf(["topics", name]),
      children: name
    })
  },
  { id: "partitions", head: "Partitions", class: "number", value: ({ partitions }) => partitions.length },
  { id: "replication", head: "Replicas", class: "number", value: ({ replication }) => replication },
  {
    id: "records",
    head: "Records",
    class: "number",
    value: ({ records }) => records,
    cell: ({ records }) => compact(records)
  },
  {
    id: "size",
    head: "Size",
    class: "number",
    value: ({ sizeBytes }) => sizeBytes,
    cell: ({ sizeBytes }) => bytes(sizeBytes)
  },
  {
    id: "in",
    head: "In",
    class: "number",
    value: ({ name }) => latestRate(\`in:\${name}\`),
    cell: ({ name }) => rate(latestRate(\`in:\${name}\`))
  },
  {
    id: "health",
    head: "Health",
    value: ({ partitions }) => partitions.filter(({ health }) => health === "well").length,
    cell: (topic) => /* @__PURE__ */ jsx(TopicHealth, {
      topic
    })
  }
];
function TopicHealth({ topic: { partitions } }) {
  const number = (health) => partitions.filter((one) => one.health === health).length;
  const offline = number("offline");
  if (offline > 0)
    return /* @__PURE__ */ jsxs(Chip, {
      tone: "bad",
      children: [
        plural(offline, "partition"),
        " offline"
      ]
    });
  const few = number("under-min-isr");
  if (few > 0)
    return /* @__PURE__ */ jsxs(Chip, {
      tone: "bad",
      children: [
        few,
        " below min.insync"
      ]
    });
  const under = number("under-replicated");
  if (under > 0)
    return /* @__PURE__ */ jsxs(Chip, {
      tone: "warn",
      children: [
        under,
        " under-replicated"
      ]
    });
  return /* @__PURE__ */ jsx(Chip, {
    tone: "good",
    children: "In sync"
  });
}
function Topics() {
  beat.value;
  const filter = useAddress("find");
  const internal = useAddressFlag("internal");
  const creating = useSignal(false);
  const all = topicViews.value;
  const shown = all.filter(({ name, isInternal }) => (internal.value || !isInternal) && name.toLowerCase().includes(filter.value.toLowerCase()));
  const isEmpty = layout.value !== null && all.every(({ isInternal }) => isInternal) && !internal.value;
  return /* @__PURE__ */ jsxs(Fragment, {
    children: [
      /* @__PURE__ */ jsx(PageHead, {
        title: "Topics",
        lead: \`\${withInternal("topic", all)}.\`,
        children: /* @__PURE__ */ jsx("button", {
          type: "button",
          class: "button main-action",
          onClick: () => creating.value = true,
          children: "Create a topic"
        })
      }),
      creating.value && /* @__PURE__ */ jsx(CreateTopic, {
        onClose: () => creating.value = false
      }),
      /* @__PURE__ */ jsxs("div", {
        class: "stack",
        children: [
          /* @__PURE__ */ jsxs("div", {
            class: "row end",
            children: [
              /* @__PURE__ */ jsx(TextField, {
                label: "Find",
                type: "search",
                value: filter,
                placeholder: "part of a name",
                class: "grow"
              }),
              /* @__PURE__ */ jsx(Check, {
                label: "Internal topics",
                value: internal
              })
            ]
          }),
          isEmpty ? /* @__PURE__ */ jsx(FirstRecord, {}) : /* @__PURE__ */ jsx(Panel, {
            flush: true,
            children: shown.length === 0 ? /* @__PURE__ */ jsx(Empty, {
              title: "No topic matches",
              children: !internal.value && /* @__PURE__ */ jsx("p", {
                class: "quiet",
                children: 'Internal topics are searched when "Internal topics" is ticked.'
              })
            }) : /* @__PURE__ */ jsx(SortedTable, {
              label: "Topics",
              rows: shown,
              keyOf: ({ name }) => name,
              columns: columns3,
              order: "name",
              most: MAX_ROWS
            })
          }),
          shown.length > MAX_ROWS && /* @__PURE__ */ jsxs("p", {
            class: "quiet",
            children: [
              "The first ",
              MAX_ROWS,
              " of ",
              count(shown.length),
              " are shown; find the others by name."
            ]
          })
        ]
      })
    ]
  });
}

var tabs = [["", "Partitions"], ["records", "Records"], ["configs", "Configs"]];
function Partitions2({ topic }) {
  const readers = groupViews.value.filter(({ topics }) => topics.includes(topic.name));
  return /* @__PURE__ */ jsxs("div", {
    class: "stack",
    children: [
      /* @__PURE__ */ jsx(Panel, {
        title: "Records a second",
        aside: /* @__PURE__ */ jsx(SpanChoice, {}),
        children: /* @__PURE__ */ jsx(Chart, {
          title: \`Records a second of \${topic.name}\`,
          format: (value) => rate(value),
          height: 130,
          lines: [
            { series: \`in:\${topic.name}\`, label: "Produced", colour: "--water" },
            ...readers.slice(0, 3).map(({ groupId }, index) => ({
              series: \`out:\${topic.name}>\${groupId}\`,
              label: groupId,
              colour: ["--water-2", "--gold", "--good"][index]
            }))
          ]
        })
      }),
      /* @__PURE__ */ jsx(RemoteFailures, {
        topic
      }),
      /* @__PURE__ */ jsx(Panel, {
        title: "Partitions",
        flush: true,
        children: /* @__PURE__ */ jsx(PartitionTable, {
          topic
        })
      })
    ]
  });
}
function DeleteTopic({ topic: { name, records, sizeBytes }, onClose }) {
  return /* @__PURE__ */ jsxs(DeleteDialog, {
    title: "Delete this topic",
    name,
    address: path("topics", name),
    list: "topics",
    onClose,
    children: [
      "All ",
      count(records),
      " ",
      "records (",
      bytes(sizeBytes),
      ") go away on every broker, and nothing brings them back. Producers that go on may create the topic anew, empty."
    ]
  });
}
function Topic() {
  beat.value;
  const [, name = "", tab = ""] = route.value.path;
  const dialog = useSignal(null);
  const topic = topicViews.value.find((one) => one.name === name);
  const crumb = { label: "Topics", href: "#/topics" };
  if (topic === undefined) {
    return /* @__PURE__ */ jsxs(Fragment, {
      children: [
        /* @__PURE__ */ jsx(PageHead, {
          title: name,
          crumb
        }),
        /* @__PURE__ */ jsx(Panel, {
          children: /* @__PURE__ */ jsx(Empty, {
            title: layout.value === null ? "Loading" : "There is no such topic",
            children: /* @__PURE__ */ jsx("p", {
              class: "quiet",
              children: "It may have been deleted, or its creation is still under way."
            })
          })
        })
      ]
    });
  }
  const close = () => dialog.value = null;
  return /* @__PURE__ */ jsxs(Fragment, {
    children: [
      /* @__PURE__ */ jsxs(PageHead, {
        title: name,
        crumb,
        lead: /* @__PURE__ */ jsx(TopicHealth, {
          topic
        }),
        children: [
          /* @__PURE__ */ jsx("button", {
            type: "button",
            class: "button",
            onClick: () => dialog.value = "produce",
            children: "Send a record"
          }),
          !topic.isInternal && /* @__PURE__ */ jsx("button", {
            type: "button",
            class: "button danger",
            onClick: () => dialog.value = "delete",
            children: "Delete"
          })
        ]
      }),
      dialog.value === "produce" && /* @__PURE__ */ jsx(ProduceDialog, {
        topic,
        onClose: close
      }),
      dialog.value === "delete" && /* @__PURE__ */ jsx(DeleteTopic, {
        topic,
        onClose: close
      }),
      /* @__PURE__ */ jsx(Tabs, {
        label: "Views of the topic",
        items: tabs.map(([id, label]) => ({
          label,
          href: hrefOf(["topics", name, ...id === "" ? [] : [id]]),
          on: tab === id
        }))
      }),
      tab === "" && /* @__PURE__ */ jsxs("div", {
        class: "stack",
        children: [
          /* @__PURE__ */ jsx(Figures, {
            items: [
              { label: "Records", value: compact(topic.records) },
              { label: "Size, one copy", value: bytes(topic.sizeBytes) },
              { label: "Partitions", value: topic.partitions.length },
              { label: "Replicas", value: topic.replication },
              { label: "In", value: rate(latestRate(\`in:\${name}\`)) }
            ]
          }),
          /* @__PURE__ */ jsx(OpenTransactions, {
            topic: name
          }),
          /* @__PURE__ */ jsx(Partitions2, {
            topic
          })
        ]
      }),
      tab === "records" && /* @__PURE__ */ jsx(Records, {
        topic
      }, \`\${name}/\${visits.value}\`),
      tab === "configs" && /* @__PURE__ */ jsx(TopicConfigs, {
        topic
      }, name)
    ]
  });
}

function Nowhere() {
  return /* @__PURE__ */ jsxs(Fragment, {
    children: [
      /* @__PURE__ */ jsx(PageHead, {
        title: "Nothing here"
      }),
      /* @__PURE__ */ jsx(Panel, {
        children: /* @__PURE__ */ jsx(Empty, {
          title: "This page does not exist",
          children: /* @__PURE__ */ jsx("p", {
            children: /* @__PURE__ */ jsx("a", {
              href: "#/",
              children: "Back to the overview"
            })
          })
        })
      })
    ]
  });
}
function Screen() {
  const [place = "", name] = route.value.path;
  switch (place) {
    case "":
      return /* @__PURE__ */ jsx(Overview, {});
    case "brokers":
      return /* @__PURE__ */ jsx(Brokers, {});
    case "topics":
      return name === undefined ? /* @__PURE__ */ jsx(Topics, {}) : /* @__PURE__ */ jsx(Topic, {});
    case "groups":
      return name === undefined ? /* @__PURE__ */ jsx(Groups, {}) : /* @__PURE__ */ jsx(Group, {});
    case "flow":
      return /* @__PURE__ */ jsx(Flow, {});
    case "quorum":
      return /* @__PURE__ */ jsx(Quorum, {});
    case "manual":
      return /* @__PURE__ */ jsx(Manual, {});
    case "laboratory":
      return /* @__PURE__ */ jsx(Laboratory, {});
    default:
      return /* @__PURE__ */ jsx(Nowhere, {});
  }
}
function App() {
  return /* @__PURE__ */ jsx(Frame, {
    children: /* @__PURE__ */ jsx(Screen, {})
  });
}
startTheme();
followLocation();
startLive();
loadSession();
render(/* @__PURE__ */ jsx(App, {}), document.body);
`,
  "app.css": `.uplot, .uplot *, .uplot *:before, .uplot *:after {
  box-sizing: border-box;
}

.uplot {
  width: min-content;
  font-family: system-ui, -apple-system, BlinkMacSystemFont, Segoe UI, Roboto, Noto Sans, Ubuntu, Cantarell, Helvetica Neue, Arial, sans-serif, Apple Color Emoji, Segoe UI Emoji, Segoe UI Symbol, Noto Color Emoji;
  line-height: 1.5;
}

.u-title {
  text-align: center;
  font-size: 18px;
  font-weight: bold;
}

.u-wrap {
  position: relative;
  user-select: none;
}

.u-over, .u-under {
  position: absolute;
}

.u-under {
  overflow: hidden;
}

.uplot canvas {
  display: block;
  position: relative;
  width: 100%;
  height: 100%;
}

.u-axis {
  position: absolute;
}

.u-legend {
  text-align: center;
  margin: auto;
  font-size: 14px;
}

.u-inline {
  display: block;
}

.u-inline * {
  display: inline-block;
}

.u-inline tr {
  margin-right: 16px;
}

.u-legend th {
  font-weight: 600;
}

.u-legend th > * {
  vertical-align: middle;
  display: inline-block;
}

.u-legend .u-marker {
  width: 1em;
  height: 1em;
  margin-right: 4px;
  background-clip: padding-box !important;
}

.u-inline.u-live th:after {
  content: ":";
  vertical-align: middle;
}

.u-inline:not(.u-live) .u-value {
  display: none;
}

.u-series > * {
  padding: 4px;
}

.u-series th {
  cursor: pointer;
}

.u-legend .u-off > * {
  opacity: .3;
}

.u-select {
  position: absolute;
  pointer-events: none;
  background: #00000012;
}

.u-cursor-x, .u-cursor-y {
  position: absolute;
  pointer-events: none;
  will-change: transform;
  top: 0;
  left: 0;
}

.u-hz .u-cursor-x, .u-vt .u-cursor-y {
  border-right: 1px dashed #607d8b;
  height: 100%;
}

.u-hz .u-cursor-y, .u-vt .u-cursor-x {
  border-bottom: 1px dashed #607d8b;
  width: 100%;
}

.u-cursor-pt {
  position: absolute;
  pointer-events: none;
  will-change: transform;
  border: 0 solid;
  border-radius: 50%;
  top: 0;
  left: 0;
  background-clip: padding-box !important;
}

.u-axis.u-off, .u-select.u-off, .u-cursor-x.u-off, .u-cursor-y.u-off, .u-cursor-pt.u-off {
  display: none;
}

:root {
  --ground: var(--buncss-light, #eff4f4) var(--buncss-dark, #0b1417);
  --surface: var(--buncss-light, #fff) var(--buncss-dark, #122024);
  --sunken: var(--buncss-light, #e6eeee) var(--buncss-dark, #0e191d);
  --line: var(--buncss-light, #d0dcdd) var(--buncss-dark, #24383e);
  --line-strong: var(--buncss-light, #7d949a) var(--buncss-dark, #5f7a82);
  --ink: var(--buncss-light, #0f2329) var(--buncss-dark, #e4eff1);
  --ink-2: var(--buncss-light, #47606a) var(--buncss-dark, #9fb6bd);
  --accent: var(--buncss-light, #0a6374) var(--buncss-dark, #62cbda);
  --accent-ink: var(--buncss-light, #fff) var(--buncss-dark, #04252b);
  --accent-soft: var(--buncss-light, #d7ecef) var(--buncss-dark, #143840);
  --water: var(--buncss-light, #1390a5) var(--buncss-dark, #3fb6c8);
  --water-2: var(--buncss-light, #6b5bd2) var(--buncss-dark, #a79bf5);
  --gold: var(--buncss-light, #a86500) var(--buncss-dark, #f0b64e);
  --good: var(--buncss-light, #14704a) var(--buncss-dark, #62d39a);
  --good-soft: var(--buncss-light, #d9f0e4) var(--buncss-dark, #12372a);
  --warn: var(--buncss-light, #8a5200) var(--buncss-dark, #f3bd5c);
  --warn-soft: var(--buncss-light, #fbecd0) var(--buncss-dark, #3a2c10);
  --bad: var(--buncss-light, #b3261e) var(--buncss-dark, #ff938a);
  --bad-soft: var(--buncss-light, #fbe0dd) var(--buncss-dark, #43201d);
  --shadow: 0 1px 2px var(--buncss-light, #0f23290f) var(--buncss-dark, #0006), 0 4px 16px var(--buncss-light, #0f23290a) var(--buncss-dark, #0000);
  --radius: 10px;
  --sans: system-ui, -apple-system, "Segoe UI", Roboto, "Helvetica Neue", sans-serif;
  --mono: ui-monospace, "SF Mono", "Cascadia Mono", Menlo, Consolas, "DejaVu Sans Mono", monospace;
  --buncss-light: initial;
  --buncss-dark: ;
  color-scheme: light dark;
}

@media (prefers-color-scheme: dark) {
  :root {
    --buncss-light: ;
    --buncss-dark: initial;
  }
}

:root[data-theme="light"] {
  --buncss-light: initial;
  --buncss-dark: ;
  color-scheme: light;
}

:root[data-theme="dark"] {
  --buncss-light: ;
  --buncss-dark: initial;
  color-scheme: dark;
}

*, *:before, *:after {
  box-sizing: border-box;
}

html {
  background: var(--ground);
  -webkit-text-size-adjust: 100%;
}

body {
  color: var(--ink);
  font: 15px / 1.5 var(--sans);
  font-variant-numeric: tabular-nums;
  overflow-wrap: break-word;
  margin: 0;
}

h1, h2, h3, p, ul, ol, dl, dd, figure, fieldset {
  margin: 0;
  padding: 0;
}

h1 {
  letter-spacing: -.015em;
  font-size: 24px;
  font-weight: 650;
  line-height: 1.2;
}

h1:focus {
  outline: none;
}

h2 {
  font-size: 15px;
  font-weight: 620;
  line-height: 1.3;
}

h3 {
  font-size: 14px;
  font-weight: 620;
}

ul, ol {
  list-style: none;
}

fieldset {
  border: 0;
  min-width: 0;
}

a {
  color: var(--accent);
  text-underline-offset: 2px;
}

a:not(:hover) {
  text-decoration-color: color-mix(in srgb, currentColor 40%, transparent);
}

code, pre, .mono {
  font-family: var(--mono);
  font-size: .92em;
}

pre {
  white-space: pre-wrap;
  overflow-wrap: anywhere;
  margin: 0;
}

:focus-visible {
  outline: 2px solid var(--accent);
  outline-offset: 2px;
  border-radius: 4px;
}

button, input, select, textarea {
  font: inherit;
  color: inherit;
}

.hidden {
  position: absolute;
  overflow: hidden;
  clip-path: inset(50%);
  white-space: nowrap;
  width: 1px;
  height: 1px;
  margin: -1px;
}

.quiet {
  color: var(--ink-2);
}

.small {
  font-size: 13px;
}

@media (prefers-reduced-motion: reduce) {
  *, *:before, *:after {
    animation: none !important;
    transition: none !important;
  }
}

.frame {
  display: grid;
  grid-template-columns: 208px minmax(0, 1fr);
  min-height: 100vh;
}

.skip {
  position: absolute;
  background: var(--accent);
  color: var(--accent-ink);
  z-index: 10;
  border-radius: 6px;
  padding: 8px 14px;
  top: -60px;
  left: 8px;
}

.skip:focus {
  top: 8px;
}

.side {
  position: sticky;
  display: flex;
  border-right: 1px solid var(--line);
  background: var(--surface);
  flex-direction: column;
  gap: 20px;
  height: 100vh;
  padding: 20px 14px 16px;
  top: 0;
}

.brand {
  display: flex;
  letter-spacing: -.02em;
  color: var(--ink);
  text-decoration: none;
  align-items:  center;
  gap: 10px;
  padding: 0 8px;
  font-size: 19px;
  font-weight: 680;
}

.brand img {
  width: 28px;
  height: 28px;
}

.nav ul {
  display: grid;
  gap: 2px;
}

.nav a {
  display: flex;
  color: var(--ink-2);
  text-decoration: none;
  border-radius: 8px;
  align-items:  center;
  gap: 11px;
  padding: 8px 10px;
  font-weight: 520;
}

.nav a:hover {
  background: var(--sunken);
  color: var(--ink);
}

.nav a[aria-current] {
  background: var(--accent-soft);
  color: var(--accent);
}

.nav svg {
  flex: none;
  width: 18px;
  height: 18px;
}

.side footer {
  display: grid;
  color: var(--ink-2);
  gap: 10px;
  margin-top: auto;
  padding: 0 8px;
  font-size: 12.5px;
}

.main {
  width: 100%;
  min-width: 0;
  max-width: 1760px;
  padding: 24px clamp(16px, 2.4vw, 40px) 64px;
}

.lost {
  display: flex;
  background: var(--warn-soft);
  color: var(--warn);
  border-radius: 8px;
  align-items:  center;
  gap: 10px;
  margin-bottom: 16px;
  padding: 10px 14px;
  font-weight: 540;
}

.page-head {
  display: flex;
  flex-wrap: wrap;
  justify-content: space-between;
  align-items:  end;
  gap: 8px 20px;
  margin-bottom: 20px;
}

.page-head p {
  color: var(--ink-2);
  text-wrap: pretty;
  max-width: 100ch;
  margin-top: 4px;
}

.crumb {
  font-size: 13px;
}

.actions {
  display: flex;
  flex-wrap: wrap;
  gap: 8px;
}

@media (max-width: 799px) {
  .frame {
    display: block;
    padding-bottom: 64px;
  }

  .side {
    position: static;
    border-right: 0;
    border-bottom: 1px solid var(--line);
    flex-direction: row;
    align-items:  center;
    height: auto;
    padding: 10px 16px;
  }

  .brand {
    padding: 0;
  }

  .side footer {
    display: flex;
    align-items:  center;
    margin: 0 0 0 auto;
    padding: 0;
  }

  .side footer .of-cluster {
    display: none;
  }

  .nav {
    position: fixed;
    z-index: 5;
    background: var(--surface);
    border-top: 1px solid var(--line);
    padding-bottom: env(safe-area-inset-bottom);
    inset: auto 0 0;
  }

  .nav ul {
    display: flex;
    gap: 0;
  }

  .nav li {
    flex: 1 1 0;
    min-width: 0;
  }

  .nav a {
    border-radius: 0;
    flex-direction: column;
    gap: 3px;
    padding: 8px 0 7px;
    font-size: 11px;
    line-height: 1.2;
  }

  .nav a[aria-current] {
    box-shadow: inset 0 2px 0 var(--accent);
    background: none;
  }

  .main {
    padding-top: 16px;
  }

  h1 {
    font-size: 21px;
  }
}

@media (max-width: 420px) {
  .nav a {
    font-size: 10px;
  }
}

.panel {
  background: var(--surface);
  border: 1px solid var(--line);
  border-radius: var(--radius);
  box-shadow: var(--shadow);
  min-width: 0;
}

.panel > header {
  display: flex;
  flex-wrap: wrap;
  justify-content: space-between;
  align-items: baseline;
  gap: 4px 16px;
  padding: 14px 16px 0;
}

.panel > .body {
  padding: 12px 16px 16px;
}

.panel > .flush {
  padding-top: 10px;
}

.grid {
  display: grid;
  grid-template-columns: repeat(auto-fit, minmax(min(100%, 440px), 1fr));
  gap: 16px;
}

.stack {
  display: grid;
  grid-template-columns: minmax(0, 1fr);
  gap: 16px;
}

.row {
  display: flex;
  flex-wrap: wrap;
  align-items:  center;
  gap: 8px 12px;
}

.row.end {
  align-items:  end;
}

.row.top {
  align-items:  start;
}

.button {
  display: inline-flex;
  border: 1px solid var(--line-strong);
  background: var(--surface);
  color: var(--ink);
  text-decoration: none;
  cursor: pointer;
  border-radius: 8px;
  justify-content: center;
  align-items:  center;
  gap: 7px;
  min-height: 36px;
  padding: 5px 14px;
  font-weight: 540;
}

.button:hover:not(:disabled) {
  background: var(--sunken);
}

.button:disabled {
  opacity: .55;
  cursor: not-allowed;
}

.button.main-action {
  background: var(--accent);
  border-color: var(--accent);
  color: var(--accent-ink);
}

.button.main-action:hover:not(:disabled) {
  background: color-mix(in srgb, var(--accent) 88%, var(--ink));
}

.button.danger {
  border-color: var(--bad);
  color: var(--bad);
}

.button.danger.main-action {
  background: var(--bad);
  color: var(--surface);
}

.button.compact {
  min-height: 30px;
  padding: 2px 10px;
  font-size: 13px;
}

.field {
  display: grid;
  gap: 4px;
  min-width: 0;
}

.field > label, .field > .label {
  font-size: 13px;
  font-weight: 560;
}

.field .hint {
  color: var(--ink-2);
  font-size: 12.5px;
}

.input {
  border: 1px solid var(--line-strong);
  background: var(--surface);
  border-radius: 8px;
  width: 100%;
  min-height: 36px;
  padding: 6px 10px;
}

.input::placeholder {
  color: var(--ink-2);
  opacity: 1;
}

textarea.input {
  font-family: var(--mono);
  resize: vertical;
  min-height: 110px;
  font-size: 13px;
}

.header-row {
  display: grid;
  grid-template-columns: minmax(0, 2fr) minmax(0, 3fr) auto;
  align-items:  center;
  gap: 6px;
}

.field.narrow {
  width: 130px;
}

.field.grow {
  flex: 180px;
}

.check {
  display: inline-flex;
  align-items:  center;
  gap: 8px;
  min-height: 30px;
}

.check input {
  accent-color: var(--accent);
  width: 17px;
  height: 17px;
}

.scroll {
  position: relative;
  overflow-x: auto;
}

table {
  border-collapse: collapse;
  width: 100%;
  font-size: 14px;
}

th {
  text-align: left;
  color: var(--ink-2);
  border-bottom: 1px solid var(--line);
  white-space: nowrap;
  padding: 7px 12px;
  font-size: 12.5px;
  font-weight: 560;
}

td {
  border-bottom: 1px solid var(--line);
  vertical-align: middle;
  white-space: nowrap;
  padding: 8px 12px;
}

td .words {
  display: block;
  font-family: var(--sans);
}

td.wrap {
  white-space: normal;
  overflow-wrap: anywhere;
  min-width: 130px;
}

tr:last-child > td {
  border-bottom: 0;
}

th:first-child, td:first-child {
  padding-left: 16px;
}

th:last-child, td:last-child {
  padding-right: 16px;
}

td.number, th.number {
  text-align: right;
}

tbody tr:hover > td {
  background: color-mix(in srgb, var(--sunken) 55%, transparent);
}

.sort {
  font: inherit;
  color: inherit;
  cursor: pointer;
  background: none;
  border: 0;
  padding: 0;
}

.sort[data-on]:after {
  content: " ▾";
}

.sort[data-on="up"]:after {
  content: " ▴";
}

.chip {
  display: inline-flex;
  background: var(--sunken);
  color: var(--ink-2);
  white-space: nowrap;
  border-radius: 99px;
  align-items:  center;
  gap: 6px;
  padding: 1px 9px;
  font-size: 12.5px;
  font-weight: 560;
}

.chip:before {
  content: "";
  background: currentColor;
  border-radius: 50%;
  width: 7px;
  height: 7px;
}

.chip.plain:before {
  display: none;
}

.chip.good {
  background: var(--good-soft);
  color: var(--good);
}

.chip.warn {
  background: var(--warn-soft);
  color: var(--warn);
}

.chip.bad {
  background: var(--bad-soft);
  color: var(--bad);
}

.chip.accent {
  background: var(--accent-soft);
  color: var(--accent);
}

.note {
  background: var(--sunken);
  border-radius: 8px;
  padding: 10px 14px;
}

.note.bad {
  background: var(--bad-soft);
  color: var(--bad);
}

.note.good {
  background: var(--good-soft);
  color: var(--good);
}

.empty {
  display: grid;
  gap: 12px;
  max-width: 74ch;
  padding: 24px 16px;
}

.panel > .body > .empty {
  padding: 8px 0;
}

.empty pre {
  background: var(--sunken);
  font-family: var(--mono);
  border-radius: 8px;
  padding: 12px 14px;
  font-size: 13px;
}

.figures {
  display: flex;
  overflow: hidden;
  background: var(--line);
  border: 1px solid var(--line);
  border-radius: var(--radius);
  box-shadow: var(--shadow);
  flex-wrap: wrap;
  gap: 1px;
}

.figures > div {
  background: var(--surface);
  flex: 140px;
  padding: 12px 16px;
}

.figures dt {
  color: var(--ink-2);
  font-size: 12.5px;
}

.figures dd {
  letter-spacing: -.01em;
  font-size: 21px;
  font-weight: 620;
  line-height: 1.3;
}

.figures dd.bad {
  color: var(--bad);
}

.figures dd.warn {
  color: var(--warn);
}

.figures dd.words {
  font-size: 16px;
  line-height: 1.7;
}

.figures dd small {
  color: var(--ink-2);
  letter-spacing: 0;
  font-size: 13px;
  font-weight: 450;
}

.facts {
  display: grid;
  grid-template-columns: auto minmax(0, 1fr);
  gap: 6px 16px;
  font-size: 14px;
}

.facts dt {
  color: var(--ink-2);
}

.legend {
  display: flex;
  color: var(--ink-2);
  flex-wrap: wrap;
  gap: 4px 16px;
  font-size: 13px;
}

.legend b {
  color: var(--ink);
  font-weight: 600;
}

.legend i {
  display: inline-block;
  border-radius: 3px;
  width: 10px;
  height: 10px;
  margin-right: 6px;
}

.chart {
  overflow: hidden;
  min-width: 0;
  margin: 8px 0 -8px -10px;
}

.chart .u-cursor-x {
  border-color: var(--line-strong);
}

.bar {
  background: var(--sunken);
  overflow: hidden;
  border-radius: 3px;
  min-width: 60px;
  height: 6px;
}

.bar > span {
  display: block;
  background: var(--water);
  border-radius: 3px;
  height: 100%;
}

.bar.warn > span {
  background: var(--gold);
}

dialog {
  border: 1px solid var(--line);
  background: var(--surface);
  color: var(--ink);
  border-radius: 14px;
  width: min(560px, 100vw - 24px);
  max-height: calc(100vh - 32px);
  padding: 0;
  box-shadow: 0 20px 70px #0006;
}

dialog.wide {
  width: min(860px, 100vw - 24px);
}

dialog::backdrop {
  background: #061013a6;
}

dialog form {
  display: grid;
  gap: 16px;
  padding: 20px;
}

dialog h2 {
  font-size: 18px;
}

dialog .actions {
  justify-content: flex-end;
}

.tabs {
  display: flex;
  border-bottom: 1px solid var(--line);
  overflow-x: auto;
  gap: 4px;
  margin-bottom: 16px;
}

.tabs a {
  color: var(--ink-2);
  text-decoration: none;
  white-space: nowrap;
  border-bottom: 2px solid #0000;
  padding: 8px 12px;
  font-weight: 540;
}

.tabs a[aria-current] {
  color: var(--accent);
  border-bottom-color: var(--accent);
}

.tabs a:focus-visible {
  outline-offset: -3px;
}

@media (max-width: 799px) {
  th, td {
    padding-left: 8px;
    padding-right: 8px;
  }

  table:not(.records) td:first-child:not(.number) {
    white-space: normal;
    overflow-wrap: break-word;
    max-width: 40vw;
  }
}

.spans {
  display: inline-flex;
  border: 1px solid var(--line-strong);
  overflow: hidden;
  border-radius: 8px;
}

.spans button {
  background: var(--surface);
  color: var(--ink-2);
  cursor: pointer;
  border: 0;
  padding: 3px 10px;
  font-size: 13px;
}

.spans button[aria-pressed="true"] {
  background: var(--accent-soft);
  color: var(--accent);
  font-weight: 600;
}

.spans button:focus-visible {
  outline-offset: -2px;
}

.bar-cell {
  width: 30%;
}

.racks {
  display: flex;
  flex-wrap: wrap;
  gap: 16px;
}

.rack {
  border: 1px dashed var(--line-strong);
  border-radius: 14px;
  flex: 280px;
  min-width: 0;
  padding: 12px;
}

.rack > h2 {
  color: var(--ink-2);
  margin: 0 4px 10px;
  font-size: 13px;
}

.rack-brokers {
  display: grid;
  grid-template-columns: repeat(auto-fit, minmax(min(100%, 260px), 1fr));
  gap: 12px;
}

.broker {
  display: grid;
  background: var(--surface);
  border: 1px solid var(--line);
  border-radius: var(--radius);
  box-shadow: var(--shadow);
  align-content:  start;
  gap: 12px;
  padding: 14px 16px;
}

.broker.fenced {
  border-color: var(--bad);
}

.broker-name {
  margin-right: auto;
  font-size: 17px;
}

.broker-figures {
  display: flex;
  gap: 22px;
}

.broker-figures dt {
  color: var(--ink-2);
  font-size: 12.5px;
}

.broker-figures dd {
  font-size: 19px;
  font-weight: 620;
}

.broker-figures dd small {
  display: block;
  color: var(--ink-2);
  font-size: 12.5px;
  font-weight: 450;
}

.disks {
  display: grid;
  gap: 6px;
}

.broker-figures .warn dd {
  color: var(--warn);
}

.gates {
  display: flex;
  flex-wrap: wrap;
  gap: 3px;
}

.gate {
  display: inline-grid;
  border: 1.5px solid var(--water);
  color: var(--ink);
  border-radius: 4px;
  place-items:  center;
  min-width: 24px;
  height: 20px;
  padding: 0 4px;
  font-size: 11.5px;
  line-height: 1;
}

.gate.leader {
  background: var(--accent);
  border-color: var(--accent);
  color: var(--accent-ink);
  font-weight: 600;
}

.gate.behind {
  border: 1.5px dashed var(--warn);
  color: var(--warn);
  background: var(--warn-soft);
}

.gate.offline {
  background: var(--bad);
  border-color: var(--bad);
  color: var(--surface);
}

.map-legend {
  padding: 0 16px 10px;
}

.map .gates {
  min-width: 110px;
}

.records tr.record {
  cursor: pointer;
}

.records .clip {
  overflow: hidden;
  text-overflow: ellipsis;
  white-space: nowrap;
  max-width: 200px;
}

.records .clip.value {
  width: 55%;
  min-width: 220px;
  max-width: 0;
}

.expand {
  cursor: pointer;
  background: none;
  border: 0;
  width: 28px;
  height: 24px;
  margin: -2px 0;
}

tr.open > td {
  border-bottom-color: #0000;
}

tr.detail > td {
  white-space: normal;
  padding: 4px 16px 18px 52px;
}

tr.detail pre {
  overflow: auto;
  background: var(--sunken);
  border-radius: 8px;
  max-height: 420px;
  padding: 10px 12px;
}

.json .name {
  color: var(--accent);
}

.json .text {
  color: var(--good);
}

.json .number, .json .word {
  color: var(--gold);
}

.more {
  border-top: 1px solid var(--line);
  padding: 12px 16px;
}

.flow-place {
  min-height: 120px;
}

.flow {
  display: block;
  overflow: visible;
}

.flow text {
  fill: var(--ink);
  font-size: 13px;
}

.flow-name {
  font-weight: 600;
}

.flow-rate {
  fill: var(--ink-2);
}

.band {
  fill: none;
  stroke: var(--water);
  opacity: .24;
}

.band.idle {
  stroke: var(--line-strong);
  stroke-dasharray: 2 5;
  opacity: .6;
}

.drops {
  fill: none;
  stroke: var(--water);
  stroke-linecap: round;
  stroke-dasharray: 1 23;
  animation: 1.6s linear infinite drift;
}

.drops.fast {
  animation-duration: .8s;
}

@keyframes drift {
  to {
    stroke-dashoffset: -24;
  }
}

.flow-producers {
  fill: var(--accent);
}

.flow-topic, .flow-group {
  cursor: pointer;
}

.flow-topic rect {
  fill: var(--water);
}

.flow-group rect {
  fill: var(--water-2);
}

.flow-words {
  display: grid;
  gap: 6px;
}

@media (max-width: 799px) {
  .bar-cell {
    display: none;
  }

  .records, .records tbody, .records tr.detail, .records tr.detail > td {
    display: block;
  }

  .records thead {
    display: none;
  }

  .records tr.record {
    display: grid;
    grid-template-columns: 40px auto auto minmax(0, 1fr);
    border-bottom: 1px solid var(--line);
    padding: 6px 0;
  }

  .records tr.record > td {
    text-align: left;
    border: 0;
    padding: 1px 8px 1px 0;
  }

  .records tr.record > td:first-child {
    padding-left: 8px;
  }

  .records tr.record > .number, .records tr.record > .time {
    color: var(--ink-2);
    font-size: 12.5px;
  }

  .records tr.record > .partition:after {
    content: " /";
  }

  .records tr.record > .clip, .records tr.record > .clip.value {
    grid-column: 2 / -1;
    width: auto;
    min-width: 0;
    max-width: none;
  }

  .records tr.record > .clip:before {
    font-family: var(--sans);
    color: var(--ink-2);
    content: "Value";
    margin-right: 8px;
    font-size: 12.5px;
  }

  .records tr.record > .clip.key:before {
    content: "Key";
  }

  tr.detail > td {
    padding-left: 16px;
  }
}

.prose {
  display: grid;
  grid-template-columns: minmax(0, 1fr);
  gap: 14px;
}

.prose > p, .prose > ul, .prose > ol {
  max-width: 90ch;
}

.prose h2, .prose h3 {
  margin-top: 14px;
}

.prose li {
  margin: 4px 0 4px 22px;
}

.prose li > * + * {
  margin-top: 8px;
}

.prose pre {
  overflow-x: auto;
  white-space: pre;
  background: var(--sunken);
  border-radius: 6px;
  padding: 10px 12px;
}

.prose td {
  vertical-align: top;
  white-space: normal;
}


`,
  "icon.svg": `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 32 32">
  <rect width="32" height="32" rx="7" fill="#0b5563" />
  <path d="M9 6v20M23 6v20" stroke="#e8f6f7" stroke-width="2.6" stroke-linecap="round" />
  <path d="M9 9h14v8H9z" fill="#f2b84b" />
  <path d="M5 22c3-2.4 5-2.4 8 0s5 2.4 8 0 4-2.2 6-1" fill="none" stroke="#7fd6e0" stroke-width="2.6"
    stroke-linecap="round" />
</svg>`,
  "index.html": `<!doctype html>
<html lang="en">
  <head>
    <meta charset="utf-8">
    <title>Sluice</title>
    <meta name="viewport" content="width=device-width, initial-scale=1">
    <meta name="color-scheme" content="light dark">
    <link rel="icon" href="assets/icon.svg" type="image/svg+xml">
    <link rel="stylesheet" href="assets/app.css">
    <script type="module" src="assets/app.js"></script>
  </head>
  <body>
    <noscript>The dashboard needs JavaScript. The same facts are at /metrics, /health and /cluster/status.</noscript>
  </body>
</html>
`,
};
