// deno-fmt-ignore-file
// deno-lint-ignore-file
/**
 * The dashboard's files by name, each before those that refer to it.
 * Written by scripts/generate/dashboard.ts from src/http/dashboard/client; do not edit.
 */

export const bundle: Readonly<Record<string, string>> = {
  "libraries.js": `var ne,Qo,Li,qt,Mi,Nl,Xo,Ll,er,Oi,Ci,tr,cl=Symbol.for("pv"),Hl={},Fl=[],Lf=/^m(i|n|o|s|text|space)$/,Rl=Array.isArray,Vl=Fl.slice,Yt=Object.assign;function cn(e){e&&e.parentNode&&e.remove()}function nr(e,t,n){var l,o,r,f={},u=arguments.length;for(r in t)r=="key"?l=t[r]:r=="ref"&&typeof e!="function"?o=t[r]:f[r]=t[r];return u>2&&(f.children=u>3?Vl.call(arguments,2):n),an(e,f,l,o,null)}function ta(e,t,n){var l,o,r,f=Yt({},e.props),u=arguments.length;for(r in t)r=="key"?l=t[r]:r=="ref"&&typeof e.type!="function"?o=t[r]:f[r]=t[r];return u>2&&(f.children=u>3?Vl.call(arguments,2):n),an(e.type,f,l!==void 0?l:e.key,o!==void 0?o:e.ref,null)}function an(e,t,n,l,o){var r={type:e,props:t,key:n,ref:l,__k:null,__:null,__b:0,__e:null,__c:null,constructor:cl,__v:o||++Qo,__i:-1,__u:0};return!o&&ne.vnode&&ne.vnode(r),r}function na(){return{current:null}}function Ft(e){return e.children}function zn(e,t){this.props=e,this.context=t,this.__g=0}function Kt(e,t){if(t==null)return e.__&&Kt(e.__,e.__i+1);for(var n;t<e.__k.length;t++)if((n=e.__k[t])&&n.__e)return n.__e;return typeof e.type!="function"||e.props.__P?null:Kt(e)}function Of(e){var t,n=e.__v,l=n.__e,o=[],r=[],f=e.__P;f&&((t=Yt({constructor:cl},n)).__v=n.__v+1,ne.vnode&&ne.vnode(t),Ni(f,t,n,e.__n,f.namespaceURI,32&n.__u?[l]:null,o,l||Kt(n),32&n.__u,r),t.__v=n.__v,t.__.__k[t.__i]=t,fr(o,t,r),n.__=n.__e=null,t.__e!=l&&lr(t))}function lr(e){if((e=e.__)&&e.__c&&!e.props.__P)return e.__e=null,e.__k.some(function(t){return t&&(e.__e=t.__e)}),lr(e)}function Ai(e){(8&e.__g||(e.__g|=8,qt.push(e),Nl++))&&Mi==ne.debounceRendering||((Mi=ne.debounceRendering)||queueMicrotask)(ir)}function ir(){try{for(var e,t=1;qt.length;)qt.length>t&&qt.sort(Xo),e=qt.shift(),t=qt.length,8&e.__g&&Of(e)}finally{(Nl=qt.length)&&(Mi||queueMicrotask)(ir)}}function or(e,t,n,l,o,r,f,u,_,p,d){var g,v,m,k,E,b,M=l.__k||Fl,w=t.length;for(_=Nf(n,t,M,_,w),g=0;g<w;g++)(m=n.__k[g])!=null&&(v=~m.__i&&M[m.__i]||Hl,m.__i=g,b=Ni(e,m,v,o,r,f,u,_,p,d),k=m.__e,(v.ref!=m.ref||8&v.__u)&&(v.ref&&Hi(v.ref,null,m,v),m.ref&&d.push(m.ref,m.__c||k,m)),E=E||k,4&m.__u?(_=rr(m,_,e,!v.__v),v.__e&&(v.__e=null)):typeof m.type=="function"&&b!==void 0?_=b:k&&(_=k.nextSibling),m.__u&=-21);return n.__e=E,_}function Nf(e,t,n,l,o){var r,f,u,_,p,d,g,v,m,k=n.length,E=k,b=0,M=0,w=e.__k=Array(o);for(r=0;r<o;r++)(f=t[r])!=null&&typeof f!="boolean"&&typeof f!="function"?(typeof f!="object"||f.constructor===String?f=w[r]=an(null,f):Rl(f)?f=w[r]=an(Ft,{children:f}):f.constructor===cl&&f.__b?f=w[r]=an(f.type,f.props,f.key,f.ref,f.__v):w[r]=f,_=r+b,f.__=e,f.__b=e.__b+1,u=null,~(p=f.__i=Ff(f,n,_,E))&&(E--,(u=n[p])&&(u.__u|=2)),u&&u.__v?(f.__u|=16,p==_-1?b--:p==_+1?b++:p!=_&&(p>_?b--:b++,M=1)):(~p||(o>k?b--:o<k&&b++),typeof f.type!="function"&&(f.__u|=4))):w[r]=null;if(M){for(d=[],g=[],r=0;r<o;r++)if((f=w[r])&&16&f.__u){for(b=0,v=d.length;b<v;)d[m=b+v>>1]<f.__i?b=m+1:v=m;d[b]=f.__i,g[r]=b+1}for(b=d.length;r--;)g[r]&&(g[r]==b?b--:w[r].__u|=4)}if(E)for(r=0;r<k;r++)!(u=n[r])||2&u.__u||(u.__e==l&&(l=Kt(u)),Fi(u,u));return l}function rr(e,t,n,l){var o,r,f,u;if(typeof e.type=="function"){if(e.props.__P)return t;if(o=e.__k)for(r=0;r<o.length;r++)o[r]&&(o[r].__=e,t=rr(o[r],t,n,!1));return t}for(t&&!t.parentNode&&(t=Kt(e))&&!t.parentNode&&(t=null),f=e.__e,u=t;u&&u.nodeType==8;)u=u.nextSibling;for(f!=u&&(!l&&n.moveBefore&&f.parentNode?n.moveBefore(f,t):n.insertBefore(f,t||null)),t=f;(t=t&&t.nextSibling)&&t.nodeType==8&&!t.data.startsWith("$s"););return t}function Hf(e,t){return t=t||[],e!=null&&typeof e!="boolean"&&(Rl(e)?e.some(function(n){Hf(n,t)}):t.push(e)),t}function Ff(e,t,n,l){var o,{key:r,type:f}=e,u=t[n],_=u&&!(2&u.__u);if(u===null&&r==null||_&&r==u.key&&f==u.type)return n;if(l>(_?1:0)){for(o=n-1;o>=0;o--)if((u=t[o])&&!(2&u.__u)&&r==u.key&&f==u.type)return o;for(o=n+1;o<t.length;o++)if((u=t[o])&&!(2&u.__u)&&r==u.key&&f==u.type)return o}return-1}function Zo(e,t,n){n==null&&(n=""),t[0]=="-"?e.setProperty(t,n):e[t]=n}function Al(e,t,n,l,o){var r,f;if(t=="style")if(typeof n=="string")e.style.cssText=n;else{if(typeof l=="string"&&(e.style.cssText=l=""),l)for(t in l)n&&t in n||Zo(e.style,t);if(n)for(t in n)l&&n[t]==l[t]||Zo(e.style,t,n[t])}else if(t[0]=="o"&&t[1]=="n")typeof n!="function"&&(n=null),typeof l!="function"&&(l=null),(e.__e||(e.__e={}))[t]=n,n&&l||(f=Ci[t]||(Ci[t]=Rf(t)),(e.__a||(e.__a={}))[t]=Oi,r=t!=(t=t.replace(er,"$1")),(t=t.slice(2))[0]<"a"&&(t=t.toLowerCase()),n?e.addEventListener(t,f,r):e.removeEventListener(t,f,r));else{if(o=="http://www.w3.org/2000/svg")t=t.replace(/xlink(H|:h)/,"h").replace(/sName$/,"s");else if(t!="width"&&t!="height"&&t!="href"&&t!="list"&&t!="form"&&t!="tabIndex"&&t!="download"&&t!="rowSpan"&&t!="colSpan"&&t!="role"&&t!="popover"&&t in e)try{return void(e[t]=n==null?"":n)}catch(u){}if(typeof n=="function")return;n==null||n===!1&&t[4]!="-"?e.removeAttribute(t):e.setAttribute(t,t=="popover"&&n==1?"":n)}}function Rf(e){return function(t){var n=this.__e;if(n){if(n=n[e],t[Ll]==null)t[Ll]=Oi++;else if(t[Ll]<this.__a[e])return;return n(ne.event?ne.event(t):t)}}}function Ni(e,t,n,l,o,r,f,u,_,p){var d,g,v,m,k,E,b,M,w,C,x,q,O,Y,A,U,V,P,I=t.type;if(t.constructor!==cl)return null;128&n.__u&&(_=32&n.__u,d=n.__c.__z)&&(t.__u|=_,g=r=[],d.nodeType==8?u=Ol(d,r):r.push(d),u=r[0]||u),(d=ne.__b)&&d(t);e:if(typeof I=="function"){v=f.length;try{if(M=t.props,w=(d=I.prototype)&&d.render,C=(d=I.contextType)&&l[d.__c],x=d?C?C.props.value:d.__:l,(m=n.__c)?(t.__c=m,2&m.__g&&(m.__g|=1)):(w?t.__c=m=new I(M,x):(t.__c=m=new zn(M,x),m.constructor=I,m.render=Wf),C&&C.sub(m),m.state||(m.state={}),m.__n=l,m.__g|=8,m.__h=[],m.__k=[]),w&&(m.__s||(m.__s=m.state),I.getDerivedStateFromProps&&(m.__s==m.state&&(m.__s=Yt({},m.__s)),Yt(m.__s,I.getDerivedStateFromProps(M,m.__s)))),k=m.props,E=m.state,m.__v=t,n.__c){if(M!==k&&w&&!I.getDerivedStateFromProps&&m.componentWillReceiveProps&&m.componentWillReceiveProps(M,x),t.__v==n.__v&&!(8&m.__g)||!(4&m.__g)&&m.shouldComponentUpdate&&m.shouldComponentUpdate(M,m.__s,x)===!1){t.__v!=n.__v&&(m.props=M,m.state=m.__s,m.__g&=-9),t.__e=n.__e,t.__k=n.__k,t.__k.some(function(L){L&&(L.__=t)}),Fl.push.apply(m.__h,m.__k),m.__k=[],m.__h.length&&f.push(m),u=Kt(n);break e}m.componentWillUpdate&&m.componentWillUpdate(M,m.__s,x),w&&m.componentDidUpdate&&m.__h.push(function(){m.componentDidUpdate(k,E,b)})}else w&&!I.getDerivedStateFromProps&&m.componentWillMount&&m.componentWillMount(),w&&m.componentDidMount&&m.__h.push(m.componentDidMount);m.context=x,m.props=M,m.__P=e,m.__g&=-5,q=ne.__r,O=w?25:0;do m.__g&=-9,q&&q(t),d=m.render(m.props,m.state=m.__s,m.context);while(8&m.__g&&++O<25);w&&(Fl.push.apply(m.__h,m.__k),m.__k=[]),m.state=m.__s,m.getChildContext&&(l=Yt({},l,m.getChildContext())),w&&n.__c&&m.getSnapshotBeforeUpdate&&(b=m.getSnapshotBeforeUpdate(k,E)),Y=d&&d.type===Ft&&d.key==null?d.props.children:d,M.__P&&(d=u,o=(e=M.__P).namespaceURI,_=r=null,n.props&&n.props.__P!=e&&(n.__k.some(function(L){L&&Fi(L,L)}),n.__k=null),u=n.__k?Kt(n,0):null),u=or(e,Rl(Y)?Y:[Y],t,n,l,o,r,f,u,_,p),M.__P&&(t.__e=null,u=d),t.__u&=-161,g&&g.some(cn),m.__h.length&&f.push(m),1&m.__g&&(m.__g&=-4)}catch(L){if(f.length=v,t.__v=null,_||r)if(L&&L.then){if(t.__u|=128|_,r){for(~(V=r.indexOf(u||void 0))||(V=r.length);(P=r[V-1])&&P.nodeType==8;)V--;for(;V<r.length;V++)if(P=r[V])if(r[V]=null,A){if(P==U)break}else{if(P.nodeType!=8)break;P.data.startsWith("$s")&&(U=Ol(A=P))}}if(!A){for(;u&&u.nodeType==8&&u.nextSibling;)u=u.nextSibling;A=u}(d=Ol(A=t.__c.__z||(t.__c.__z=A)))?(t.__e=A,u=d):t.__e=u,u=u&&u.nextSibling}else r&&r.some(cn);else t.__e=n.__e;t.__k||(t.__k=n.__k||[]),L&&L.then||sr(t),ne.__e(L,t,n)}}else u=t.__e=Vf(n.__e,t,n,l,o,r,f,_,p,e);return(d=ne.diffed)&&d(t),u}function Ol(e,t){if(e&&e.nodeType==8&&e.data.startsWith("$s"))for(var n=1;e=e.nextSibling;){if(e.nodeType==8){if(e.data.startsWith("$s"))n++;else if(e.data.startsWith("/$s")&&!--n)return e}t&&t.push(e)}}function sr(e){e&&(e.__c&&(e.__c.__g|=4),e.__k&&e.__k.some(sr))}function fr(e,t,n){for(var l=0;l<n.length;)Hi(n[l++],n[l++],n[l++]);ne.__c&&ne.__c(t,e),e.some(function(o){try{e=o.__h,o.__h=[],e.some(function(r){r.call(o)})}catch(r){ne.__e(r,o.__v)}})}function Vf(e,t,n,l,o,r,f,u,_,p){var d,g,v,m,k,E,b,M,w=n.props||Hl,{props:C,type:x}=t;if(x=="svg"?o="http://www.w3.org/2000/svg":x=="math"?o="http://www.w3.org/1998/Math/MathML":o||(o="http://www.w3.org/1999/xhtml"),r){for(d=0;d<r.length;d++)if((k=r[d])&&(x?k.localName==x:k.nodeType==3)){e=k,r[d]=null;break}}if(!e){if(M=p.ownerDocument||document,!x)return M.createTextNode(C);e=M.createElementNS(o,x,C.is?C:p),u&&(ne.__m&&ne.__m(t,r),u=!1),r=null}if(x){if(p=x=="template"&&e.content||e,r=x=="textarea"&&C.defaultValue!=null?null:r&&Vl.call(p.childNodes),!u&&r)for(w={},d=0;d<e.attributes.length;d++)w[(k=e.attributes[d]).name]=k.value;for(d in w)k=w[d],d=="dangerouslySetInnerHTML"?v=k:d=="children"||(d in C)||d=="value"&&("defaultValue"in C)||d=="checked"&&("defaultChecked"in C)||Al(e,d,null,k,o);for(d in C)k=C[d],d=="children"?m=k:d=="dangerouslySetInnerHTML"?g=k:d=="value"?E=k:d=="checked"?b=k:u&&typeof k!="function"||w[d]===k||Al(e,d,k,w[d],o);g?(u||v&&(g.__html==v.__html||g.__html==e.innerHTML)||(e.innerHTML=g.__html),t.__k=[]):(v&&(e.textContent=""),(x=="foreignObject"||o=="http://www.w3.org/1998/Math/MathML"&&Lf.test(x))&&(o="http://www.w3.org/1999/xhtml"),or(p,Rl(m)?m:[m],t,n,l,o,r,f,r?r[0]:n.__k&&Kt(n,0),u,_),r&&r.some(cn)),u&&x!="textarea"||(d="value",x=="progress"&&E==null?e.removeAttribute(d):E==null||E===e[d]&&(x!="progress"||E)||Al(e,d,E,w[d],o),d="checked",b!=null&&b!=e[d]&&Al(e,d,b,w[d],o))}else w===C||u&&e.data==C||(e.data=C);return e}function Hi(e,t,n,l){try{typeof e=="function"?t?t.__x=e(t)||1:l&&(l=l.__c||l.__e)&&(t=l.__x)&&(l.__x=null,typeof t=="function"?t():e(null)):e.current=t}catch(o){ne.__e(o,n)}}function Fi(e,t,n){var l,o,r,f;if(ne.unmount&&ne.unmount(e),!(l=e.ref)||l.current&&l.current!=e.__e||Hi(l,null,t,e),l=e.__c){if(l.componentWillUnmount)try{l.componentWillUnmount()}catch(u){ne.__e(u,t)}l.__P=l.__n=null}if(l=e.__k)for(f=0;f<l.length;f++)l[f]&&Fi(l[f],t,typeof e.type!="function"||n&&!e.props.__P);!n&&(l=e.__c)&&(l=l.__z)&&(o=Ol(l,r=[]))&&(l==e.__e&&r.some(cn),cn(o),cn(l)),n||cn(e.__e),e.__e=e.__c=e.__=null}function Wf(e,t,n){return this.constructor(e,n)}function zf(e,t){var n,l,o,r;ne.__&&ne.__(e,t),t.nodeType==9&&(t=t.documentElement),l=(n=e&&32&e.__u)?null:t.__k,t.__k=an(Ft,{children:[e]}),o=[],r=[],Ni(t,t.__k,l||Hl,Hl,t.namespaceURI,l?null:t.firstChild?Vl.call(t.childNodes):null,o,l?l.__e:t.firstChild,n,r),fr(o,t.__k,r),t.__k.props.children=null}function la(e,t){e&&typeof e=="object"&&(e.__u|=32),zf(e,t)}function ia(e){function t(n){var l,o;return this.getChildContext||(l=new Set,(o={})[t.__c]=this,this.getChildContext=function(){return o},this.shouldComponentUpdate=function(r){this.props.value!=r.value&&l.forEach(function(f){f.__g|=4,Ai(f)})},this.sub=function(r){l.add(r);var f=r.componentWillUnmount;r.componentWillUnmount=function(){l.delete(r),f&&f.call(r)}}),n.children}return t.__c="__cC"+tr++,t.__=e,t.Provider=(t.Consumer=function(n,l){return n.children(l)}).contextType=t,t}function If(e){return e.children}function oa(e,t){return an(If,{__P:t,children:e})}ne={__e:function(e,t,n,l){for(var o,r,f;t=t.__;)if((o=t.__c)&&!(1&o.__g)){o.__g|=4;try{if((f=(r=o.constructor)&&r.getDerivedStateFromError)&&o.setState(r.getDerivedStateFromError(e)),o.componentDidCatch&&(o.componentDidCatch(e,l||{}),f=1),f&&8&o.__g)return void(o.__g|=2)}catch(u){e=u}}throw Nl=0,e}},Qo=0,Li=function(e){return e!=null&&e.constructor===cl},zn.prototype.setState=function(e,t){var n=this.__s;n&&n!=this.state||(n=this.__s=Yt({},this.state)),typeof e=="function"&&(e=e(Yt({},n),this.props)),e&&(Yt(n,e),this.__v&&(t&&this.__k.push(t),Ai(this)))},zn.prototype.forceUpdate=function(e){this.__v&&(this.__g|=4,e&&this.__h.push(e),Ai(this))},zn.prototype.render=Ft,qt=[],Nl=0,Xo=function(e,t){return e.__v.__b-t.__v.__b},Ll=Symbol(),er=/(PointerCapture)$|Capture$/i,Oi=0,Ci={},tr=0;var Rt,ve,Ri,ur,Vi=Object.is,In=0,vr=[],Wi=[],Te=ne,{__b:cr,__r:ar,diffed:_r,__c:pr,unmount:hr,__:dr}=Te;function _n(e,t){Te.__h&&Te.__h(ve,e,In||t),In=0;var n=ve.__H||(ve.__H={__:[],__h:[]});return e>=n.__.length&&n.__.push({}),n.__[e]}function Gf(e){return In=1,jf(yr,e)}function jf(e,t,n){var l=_n(Rt++,2);if(l.t=e,!l.__c&&(l.__=[n?n(t):yr(void 0,t),function(r){var f=(l.__N||l.__)[0],u=l.t(f,r);Vi(f,u)||(l.__N=[u,l.__[1]],l.__c.setState({}))}],l.__c=ve,!ve.__f)){ve.__f=!0;var o=ve.shouldComponentUpdate;ve.shouldComponentUpdate=function(r,f,u){var _=this.__H;if(!_)return!0;var p=!1,d=this.props!=r;if(_.__.some(function(v){v.__N&&(p=!0,Vi(v.__[0],v.__N[0])||(d=!0))}),o){var g=o.call(this,r,f,u);return p?g||d:g}return!p||d}}return l.__}function Ii(e,t){var n=_n(Rt++,3);!Te.__s&&ji(n.__H,t)&&(n.__P=!0,n.__=e,n.u=t,ve.__H.__h.push(n))}function Uf(e,t){var n=_n(Rt++,4);!Te.__s&&ji(n.__H,t)&&(n.__P=!1,n.__=e,n.u=t,ve.__h.push(n))}function Gi(e){return In=5,pn(function(){return{current:e}},[])}function fa(e,t,n){In=6,Uf(function(){if(typeof e=="function"){var l=e(t());return function(){e(null),typeof l=="function"&&l()}}if(e)return e.current=t(),function(){return e.current=null}},n==null?n:n.concat(e))}function pn(e,t){var n=_n(Rt++,7);return ji(n.__H,t)&&(n.__=e(),n.__H=t),n.__}function ua(e,t){return In=8,pn(function(){return e},t)}function ca(e){var t=ve.context[e.__c],n=_n(Rt++,9);return n.c=e,t?(n.__==null&&(n.__=!0,t.sub(ve)),t.props.value):e.__}function aa(e,t){Te.useDebugValue&&Te.useDebugValue(t?t(e):e)}function _a(e){var t=_n(Rt++,10),n=Gf();return t.__=e,ve.componentDidCatch||(ve.componentDidCatch=function(l,o){t.__&&t.__(l,o),n[1](l)}),[n[0],function(){return n[1]()}]}function pa(){var e=_n(Rt++,11);if(!e.__){for(var t=ve.__v;!t.__m&&t.__;)t=t.__;var n=t.__m||(t.__m=[0,0]);e.__="P"+n[0]+"-"+n[1]++}return e.__}function Bf(){var e;do{for(;e=Wi.shift();)try{al(e)}catch(n){Te.__e(n,{__:(e=e.__P)&&e.__v})}for(;e=vr.shift();){var t=e.__H;if(e.__P&&t)try{t.__h.some(al),t.__h.some(zi),t.__h=[]}catch(n){t.__h=[],Te.__e(n,e.__v)}}}while(Wi.length)}Te.__b=function(e){ve=null,cr&&cr(e)},Te.__=function(e,t){e&&t.__k&&t.__k.__m&&(e.__m=t.__k.__m),dr&&dr(e,t)},Te.__r=function(e){ar&&ar(e),Rt=0;var t=(ve=e.__c).__H;t&&(Ri==ve?ve.__h=[]:(t.__h.some(al),t.__h.some(zi),Rt=0),t.__h=[],t.__.some(function(n){n.__N&&(n.__=n.__N),n.u=n.__N=void 0})),Ri=ve},Te.diffed=function(e){_r&&_r(e);var t=e.__c;t&&t.__H&&(t.__H.__h.length&&gr(vr.push(t)),t.__H.__.some(function(n){n.u&&(n.__H=n.u)})),Ri=ve=null},Te.__c=function(e,t){t.some(function(n){try{n.__h.some(al),n.__h=n.__h.filter(function(l){return!l.__||zi(l)})}catch(l){n.__h=[function(){throw l}]}}),pr&&pr(e,t)},Te.unmount=function(e){hr&&hr(e);var t,n,l=e.__c;l&&l.__H&&(l.__H.__.some(function(o){try{if(o.__P&&o.__c){if(n===void 0){for(n=e.__;n&&(!n.__c||!n.__c.__P);)n=n.__;n=n&&n.__c}o.__P=n,gr(Wi.push(o))}else al(o)}catch(r){t=r}}),l.__H=void 0,t&&Te.__e(t,l.__v))};var mr=typeof requestAnimationFrame=="function";function $f(e){var t,n=function(){clearTimeout(l),mr&&cancelAnimationFrame(t),setTimeout(e)},l=setTimeout(n,35);mr&&(t=requestAnimationFrame(n))}function gr(e){e!=1&&ur==Te.requestAnimationFrame||((ur=Te.requestAnimationFrame)||$f)(Bf)}function al(e){var t=ve,n=e.__c;typeof n=="function"&&(e.__c=void 0,n()),ve=t}function zi(e){var t=ve;e.__c=e.__(),ve=t}function ji(e,t){return!e||e.length!=t.length||t.some(function(n,l){return!Vi(n,e[l])})}function yr(e,t){return typeof t=="function"?t(e):t}var qf=Symbol.for("preact-signals");function Gl(){if(!(Vt>1)){var e,t=!1;(function(){var o=zl;zl=void 0;while(o!==void 0){var r=o.S;if(r.v===o.v){for(var f=r.t;f!==void 0;f=f.x)if(f.i===o.i)f.i=r.i}o=o.o}})();while(_l!==void 0){var n=_l;_l=void 0,Wl++;while(n!==void 0){var l=n.u;if(n.u=void 0,n.f&=-3,!(8&n.f)&&Sr(n))try{n.c()}catch(o){if(!t)e=o,t=!0}n=l}}if(Wl=0,Vt--,t)throw e}else Vt--}function Gn(e){if(Vt>0)return e();Ui=++Yf,Vt++;try{return e()}finally{Gl()}}var ot,xe=void 0;function jn(e){var t=xe,n=ot;xe=void 0,ot=void 0;try{return e()}finally{xe=t,ot=n}}var _l=void 0,Vt=0,Wl=0,Yf=0,Ui=0,zl=void 0,Il=0;function wr(e){if(xe!==void 0){var t=e.n;if(t===void 0||t.t!==xe){if(t={i:0,S:e,p:xe.s,n:void 0,t:xe,e:void 0,x:void 0,r:t},xe.s!==void 0)xe.s.n=t;if(xe.s=t,e.n=t,32&xe.f)e.S(t);return t}else if(t.i===-1){if(t.i=0,t.n!==void 0){if(t.n.p=t.p,t.p!==void 0)t.p.n=t.n;t.p=xe.s,t.n=void 0,xe.s.n=t,xe.s=t}return t}}}function Le(e,t){this.v=e,this.i=0,this.n=void 0,this.t=void 0,this.l=0,this.W=t==null?void 0:t.watched,this.Z=t==null?void 0:t.unwatched,this.name=t==null?void 0:t.name}Le.prototype.brand=qf;Le.prototype.h=function(){return!0};Le.prototype.S=function(e){var t=this,n=this.t;if(n!==e&&e.e===void 0)if(e.x=n,this.t=e,n!==void 0)n.e=e;else jn(function(){var l;(l=t.W)==null||l.call(t)})};Le.prototype.U=function(e){var t=this;if(this.t!==void 0){var{e:n,x:l}=e;if(n!==void 0)n.x=l,e.e=void 0;if(l!==void 0)l.e=n,e.x=void 0;if(e===this.t){if(this.t=l,l===void 0)jn(function(){var o;(o=t.Z)==null||o.call(t)})}}};Le.prototype.subscribe=function(e){var t=this;return Jt(function(){var n=t.value;jn(function(){return e(n)})},{name:"sub"})};Le.prototype.valueOf=function(){return this.value};Le.prototype.toString=function(){return this.value+""};Le.prototype.toJSON=function(){return this.value};Le.prototype.peek=function(){var e=this;return jn(function(){return e.value})};Object.defineProperty(Le.prototype,"value",{get:function(){var e=wr(this);if(e!==void 0)e.i=this.i;return this.v},set:function(e){if(e!==this.v){if(Wl>100)throw Error("Cycle detected");(function(n){if(Vt!==0&&Wl===0){if(n.l!==Ui)n.l=Ui,zl={S:n,v:n.v,i:n.i,o:zl}}})(this),this.v=e,this.i++,Il++,Vt++;try{for(var t=this.t;t!==void 0;t=t.x)t.t.N()}finally{Gl()}}}});function jl(e,t){return new Le(e,t)}function Sr(e){for(var t=e.s;t!==void 0;t=t.n)if(t.S.i!==t.i||!t.S.h()||t.S.i!==t.i)return!0;return!1}function kr(e){for(var t=e.s;t!==void 0;t=t.n){var n=t.S.n;if(n!==void 0)t.r=n;if(t.S.n=t,t.i=-1,t.n===void 0){e.s=t;break}}}function xr(e){var t=e.s,n=void 0;while(t!==void 0){var l=t.p;if(t.i===-1){if(t.S.U(t),l!==void 0)l.n=t.n;if(t.n!==void 0)t.n.p=l}else n=t;if(t.S.n=t.r,t.r!==void 0)t.r=void 0;t=l}e.s=n}function hn(e,t){Le.call(this,void 0,t),this.x=e,this.s=void 0,this.g=Il-1,this.f=4}hn.prototype=new Le;hn.prototype.h=function(){if(this.f&=-3,1&this.f)return!1;if((36&this.f)==32)return!0;if(this.f&=-5,this.g===Il)return!0;if(this.g=Il,this.f|=1,this.i>0&&!Sr(this))return this.f&=-2,!0;var e=xe;try{kr(this),xe=this;var t=this.x();if(16&this.f||this.v!==t||this.i===0)this.v=t,this.f&=-17,this.i++}catch(n){this.v=n,this.f|=16,this.i++}return xe=e,xr(this),this.f&=-2,!0};hn.prototype.S=function(e){if(this.t===void 0){this.f|=36;for(var t=this.s;t!==void 0;t=t.n)t.S.S(t)}Le.prototype.S.call(this,e)};hn.prototype.U=function(e){if(this.t!==void 0){if(Le.prototype.U.call(this,e),this.t===void 0){this.f&=-33;for(var t=this.s;t!==void 0;t=t.n)t.S.U(t)}}};hn.prototype.N=function(){if(!(2&this.f)){this.f|=6;for(var e=this.t;e!==void 0;e=e.x)e.t.N()}};Object.defineProperty(hn.prototype,"value",{get:function(){if(1&this.f)throw Error("Cycle detected");var e=wr(this);if(this.h(),e!==void 0)e.i=this.i;if(16&this.f)throw this.v;return this.v}});function pl(e,t){return new hn(e,t)}function br(e){var t=e.j;if(e.j=void 0,typeof t=="function"){Vt++;var n=xe;xe=void 0;try{t()}catch(l){throw e.f&=-2,e.f|=8,Bi(e),l}finally{xe=n,Gl()}}}function Bi(e){for(var t=e.s;t!==void 0;t=t.n)t.S.U(t);e.x=void 0,e.s=void 0,br(e)}function Kf(e){if(xe!==this)throw Error("Out-of-order effect");xr(this),xe=e,this.f&=-2;try{if(8&this.f)Bi(this)}finally{Gl()}}function Un(e,t){if(this.x=e,this.j=void 0,this.s=void 0,this.u=void 0,this.f=32,this.name=t==null?void 0:t.name,ot)ot.push(this)}Un.prototype.c=function(){var e=this.S();try{if(8&this.f)return;if(this.x===void 0)return;var t=this.x();if(typeof t=="function")this.j=t}finally{e()}};Un.prototype.S=function(){if(1&this.f)throw Error("Cycle detected");this.f|=1,this.f&=-9,br(this),kr(this),Vt++;var e=xe;return xe=this,Kf.bind(this,e)};Un.prototype.N=function(){if(!(2&this.f))this.f|=2,this.u=_l,_l=this};Un.prototype.d=function(){if(this.f|=8,!(1&this.f))Bi(this)};Un.prototype.dispose=function(){this.d()};function Jt(e,t){var n=new Un(e,t);try{n.c()}catch(o){throw n.d(),o}var l=n.d.bind(n);return l[Symbol.dispose]=l,l}function $i(e){return function(){var t=arguments,n=this;return Gn(function(){return jn(function(){return e.apply(n,[].slice.call(t))})})}}function Jf(){var e=ot;return ot=[],function(){var t=ot;if(ot&&e)e=e.concat(ot);return ot=e,t}}var Tr=function(e,t){t.push(e);for(var n=Object.prototype.toString.call(e)==="[object Object]",l=Object.create(null),o=e;o&&o!==Object.prototype;o=n&&Object.getPrototypeOf(o)){var r=Object.getOwnPropertyDescriptors(o);for(var f in r)if(!l[f]){l[f]=!0;var u=r[f].value;if(typeof u=="function"){if(f!=="constructor")e[f]=$i(u)}else if(o===e&&typeof u=="object"&&u!==null&&!("brand"in u)&&t.indexOf(u)<0)Tr(u,t)}}};function Zf(e){return function(){var t,n,l=Jf();try{n=e.apply(void 0,[].slice.call(arguments))}catch(r){var o=ot;if(ot=void 0,o)try{Gn(function(){for(var f=0;f<o.length;f++)try{o[f].dispose()}catch(u){}})}catch(f){}throw r}finally{t=l()}return Tr(n,[]),n[Symbol.dispose]=$i(function(){if(t)for(var r=0;r<t.length;r++)t[r].dispose();t=void 0}),n}}var qi,Bn,Ul,Qf=typeof window<"u"&&!!window.__PREACT_SIGNALS_DEVTOOLS__,Pr=[],Er=[];Jt(function(){qi=this.N})();function $n(e,t){ne[e]=t.bind(null,ne[e]||function(){})}function hl(e){if(Ul){var t=Ul;Ul=void 0,t()}Ul=e&&e.S()}function Dr(e){var t=this,n=e.data,l=eu(n);l.name="ReactiveDom",l.value=n;var o=pn(function(){var u=t,_=t.__v;while(_=_.__)if(_.__c){_.__c.__$f|=4;break}var p=pl(function(){var m=l.value.value;return m===0?0:m===!0?"":m||""}),d=pl(function(){return!Array.isArray(p.value)&&!Li(p.value)}),g=Jt(function(){if(this.N=Mr,d.value){var m=p.value;if(u.__v&&u.__v.__e&&u.__v.__e.nodeType===3)u.__v.__e.data=m}}),v=t.__$u.d;return t.__$u.d=function(){g(),v.call(this)},[d,p]},[]),r=o[0],f=o[1];return r.value?f.peek():f.value}Dr.displayName="ReactiveTextNode";Object.defineProperties(Le.prototype,{constructor:{configurable:!0,value:nr(Ft,null).constructor},type:{configurable:!0,value:Dr},props:{configurable:!0,get:function(){var e=this;return{data:{get value(){return e.value}}}}},__b:{configurable:!0,value:1}});$n("__b",function(e,t){if(hl(),Bn=void 0,typeof t.type=="string"){var n,l=t.props;for(var o in l)if(o!=="children"){var r=l[o];if(r instanceof Le){if(!n)t.__np=n={};n[o]=r,l[o]=r.peek()}}}e(t)});$n("__r",function(e,t){if(e(t),t.type!==Ft){hl();var n,l=t.__c;if(l){if(l.__$f&=-2,(n=l.__$u)===void 0)l.__$u=n=function(o,r){var f;return Jt(function(){f=this},{name:r}),f.c=o,f}(function(o){return function(){var r;if(Qf)(r=this.y)==null||r.call(this);o.__$f|=1,o.setState({})}}(l),typeof t.type=="function"?t.type.displayName||t.type.name:"")}Bn=l,hl(n)}});$n("__e",function(e,t,n,l){hl(),Bn=void 0,e(t,n,l)});$n("diffed",function(e,t){hl(),Bn=void 0;var n;if(typeof t.type=="string"&&(n=t.__e)){var{__np:l,props:o}=t,r=n.U;if(r)for(var f in r){var u=r[f];if(!(u===void 0||l&&(f in l)))u.d(),r[f]=void 0}if(l){if(!r)r={},n.U=r;for(var _ in l){var p=r[_],d=l[_];if(p===void 0)p=Xf(n,_,d,o),r[_]=p;else p.o(d,o)}}}e(t)});function Xf(e,t,n,l){var o=t in e&&e.ownerSVGElement===void 0,r=jl(n);return{o:function(f,u){r.value=f,l=u},d:Jt(function(){this.N=Mr;var f=r.value.value;if(l[t]!==f)if(l[t]=f,o)e[t]=f;else if(f!=null&&(f!==!1||t[4]==="-"))e.setAttribute(t,f);else e.removeAttribute(t)})}}$n("unmount",function(e,t){if(typeof t.type=="string"){var n=t.__e;if(n){var l=n.U;if(l){n.U=void 0;for(var o in l){var r=l[o];if(r)r.d()}}}var f=t.__np;if(f){var u=t.props;for(var _ in f)u[_]=f[_]}t.__np=void 0}else{var p=t.__c;if(p){p.__$f|=8;var d=p.__$u;if(d)p.__$u=void 0,d.d()}}e(t)});$n("__h",function(e,t,n,l){if(l<3)t.__$f|=2;e(t,n,l)});zn.prototype.shouldComponentUpdate=function(e,t){if(this.__R)return!0;var n=this.__$u,l=n&&n.s!==void 0;for(var o in t)return!0;if(this.__f||typeof this.u=="boolean"&&this.u===!0){var r=2&this.__$f;if(!(l||r||4&this.__$f))return!0;if(1&this.__$f)return!0}else{if(!(l||4&this.__$f))return!0;if(3&this.__$f)return!0}for(var f in e)if(f!=="__source"&&e[f]!==this.props[f])return!0;for(var u in this.props)if(!(u in e))return!0;return!1};function eu(e,t){return pn(function(){return jl(e,t)},[])}function ya(e,t){var n=Gi(e);return n.current=e,Bn.__$f|=4,pn(function(){return pl(function(){return n.current()},t)},[])}var tu=typeof requestAnimationFrame>"u"?setTimeout:function(e){var t=function(){clearTimeout(n),cancelAnimationFrame(l),e()},n=setTimeout(t,35),l=requestAnimationFrame(t)},nu=function(e){queueMicrotask(function(){queueMicrotask(e)})};function lu(){Gn(function(){var e;while(e=Pr.shift())qi.call(e)})}function iu(){if(Pr.push(this)===1)(ne.requestAnimationFrame||tu)(lu)}function ou(){Gn(function(){var e;while(e=Er.shift())qi.call(e)})}function Mr(){if(Er.push(this)===1)(ne.requestAnimationFrame||nu)(ou)}function wa(e,t){var n=Gi(e);n.current=e;var l=Bn;Ii(function(){return Jt(function(){if(this.N=iu,!(l&&8&l.__$f))return n.current()},t)},[])}function Sa(e){var t=pn(function(){return e()},[]);return Ii(function(){return t[Symbol.dispose]},[t]),t}var ru=0,Cr=0;function Bl(e){if(++ru%10==0&&Date.now()-Cr>=50){Cr=Date.now(),setTimeout(e,0);return}let{port1:t,port2:n}=new MessageChannel;t.onmessage=()=>{t.close(),e()},n.postMessage(void 0)}class dl{diff(e,t,n={}){let l;if(typeof n==="function")l=n,n={};else if("callback"in n)l=n.callback;let o=this.castInput(e,n),r=this.castInput(t,n),f=this.removeEmpty(this.tokenize(o,n)),u=this.removeEmpty(this.tokenize(r,n));return this.diffWithOptionsObj(f,u,n,l)}diffWithOptionsObj(e,t,n,l){var o;let r=(A)=>{let U=[];for(let P=A;P;){let I=P.previousComponent;delete P.previousComponent,U.push(P),P=I}if(U.reverse(),v)U=this.expandDiscarded(U,v,n);let V=this.buildValues(U,t,e);if(V=this.postProcess(V,n),l){Bl(function(){l(V)});return}else return V},f=1,u=e.length+t.length;if(n.maxEditLength!=null)u=Math.min(u,n.maxEditLength);let _=(o=n.timeout)!==null&&o!==void 0?o:1/0,p=Date.now()+_,d=e.map((A)=>this.normalizeToken(A,n)),g=t.map((A)=>this.normalizeToken(A,n)),v=this.buildDiscardPlan(e,t,d,g,n),m=v?v.discard.oldSkNorm:d,k=v?v.discard.newSkNorm:g,E=k.length,b=m.length;if(v)u-=v.discard.discardedOld+v.discard.discardedNew;if(u<0){if(l)Bl(function(){l(void 0)});return}let M={oldPos:-1,lastComponent:void 0},w=this.extractCommon(M,k,m,0,n);if(M.oldPos+1>=b&&w+1>=E)return r(M.lastComponent);let C=E+1,x=Array(b+E+3);x[C]=M;let q=-1/0,O=1/0;if(M.oldPos+1>=b)O=-1;if(w+1>=E)q=1;let Y=()=>{for(let A=Math.max(q,-f);A<=Math.min(O,f);A+=2){let U,V=x[C+A-1],P=x[C+A+1];if(V)x[C+A-1]=void 0;let I=P&&P.oldPos-A<E,L=V&&V.oldPos+1<b;if(!I&&!L){x[C+A]=void 0;continue}if(!L||I&&V.oldPos<P.oldPos)U=this.addToPath(P,!0,!1,0,n);else U=this.addToPath(V,!1,!0,1,n);if(w=this.extractCommon(U,k,m,A,n),U.oldPos+1>=b&&w+1>=E)return r(U.lastComponent)||!0;else{if(x[C+A]=U,U.oldPos+1>=b)O=Math.min(O,A-1);if(w+1>=E)q=Math.max(q,A+1)}}f++};if(l)(function A(){Bl(function(){if(f>u||Date.now()>p)return l(void 0);if(!Y())A()})})();else while(f<=u&&Date.now()<=p){let A=Y();if(A)return A}}addToPath(e,t,n,l,o){let r=e.lastComponent;if(r&&!o.oneChangePerToken&&r.added===t&&r.removed===n)return{oldPos:e.oldPos+l,lastComponent:{count:r.count+1,added:t,removed:n,previousComponent:r.previousComponent}};else return{oldPos:e.oldPos+l,lastComponent:{count:1,added:t,removed:n,previousComponent:r}}}extractCommon(e,t,n,l,o){let r=t.length,f=n.length,u=e.oldPos,_=u-l,p=0;while(_+1<r&&u+1<f&&this.equals(n[u+1],t[_+1],o))if(_++,u++,p++,o.oneChangePerToken)e.lastComponent={count:1,previousComponent:e.lastComponent,added:!1,removed:!1};if(p&&!o.oneChangePerToken)e.lastComponent={count:p,previousComponent:e.lastComponent,added:!1,removed:!1};return e.oldPos=u,_}equals(e,t,n){if(n.comparator)return n.comparator(e,t);else return e===t}normalizeToken(e,t){if(t.ignoreCase&&typeof e==="string")return e.toLowerCase();return e}buildDiscardPlan(e,t,n,l,o){if(o.comparator)return;if(this.equals!==dl.prototype.equals)return;let r=Math.min(n.length,l.length),f=0;while(f<r&&n[f]===l[f])f++;let u=new Set;for(let v=f;v<n.length;v++)u.add(n[v]);let _=new Set;for(let v=f;v<l.length;v++)_.add(l[v]);function p(v,m){let k=[],E=[];for(let b=f;b<v.length;b++)if(!Number.isNaN(v[b])&&m.has(v[b]))k.push(v[b]),E.push(b);return{skNorm:k,skToOrig:E}}let d=p(n,_),g=p(l,u);return{prefixLen:f,discard:{oldSkNorm:d.skNorm,newSkNorm:g.skNorm,oldSkToOrig:d.skToOrig,newSkToOrig:g.skToOrig,discardedOld:n.length-f-d.skNorm.length,discardedNew:l.length-f-g.skNorm.length}}}expandDiscarded(e,t,n){let{prefixLen:l,discard:o}=t,r=l+o.discardedOld+o.oldSkNorm.length,f=l+o.discardedNew+o.newSkNorm.length,u=[];function _(m,k,E){if(n.oneChangePerToken)for(let b=0;b<m;b++)u.push({added:k,removed:E,count:1});else if(m)u.push({added:k,removed:E,count:m})}_(l,!1,!1);let p=0,d=0,g=l,v=l;for(let m of e)if(m.added)d+=m.count;else if(m.removed)p+=m.count;else{let k=0;for(let E=0;E<m.count;E++){let b=o.oldSkToOrig[p++],M=o.newSkToOrig[d++];if(b!==g||M!==v)_(k,!1,!1),k=0,_(b-g,!1,!0),_(M-v,!0,!1);k++,g=b+1,v=M+1}_(k,!1,!1)}return _(r-g,!1,!0),_(f-v,!0,!1),u}removeEmpty(e){let t=[];for(let n=0;n<e.length;n++)if(e[n])t.push(e[n]);return t}castInput(e,t){return e}tokenize(e,t){return Array.from(e)}join(e){return e.join("")}postProcess(e,t){return e}get useLongestToken(){return!1}buildValues(e,t,n){let l=e.length,o=0,r=0,f=0;for(;o<l;o++){let u=e[o];if(!u.removed){if(!u.added&&this.useLongestToken){let _=t.slice(r,r+u.count);_=_.map(function(p,d){let g=n[f+d];return g.length>p.length?g:p}),u.value=this.join(_)}else u.value=this.join(t.slice(r,r+u.count));if(r+=u.count,!u.added)f+=u.count}else u.value=this.join(n.slice(f,f+u.count)),f+=u.count}return e}}class Ar extends dl{constructor(){super(...arguments);this.tokenize=su}normalizeToken(e,t){if(e=super.normalizeToken(e,t),t.ignoreWhitespace){if(!t.newlineIsToken||!e.includes(\`
\`))e=e.trim()}else if(t.ignoreNewlineAtEof&&!t.newlineIsToken){if(e.endsWith(\`
\`))e=e.slice(0,-1)}return e}}var Lr=new Ar;function Or(e,t,n){return Lr.diff(e,t,n)}function su(e,t){if(t.stripTrailingCr)e=e.replace(/\\r\\n/g,\`
\`);if(t.newlineIsToken){let n=e.split(/(\\n|\\r\\n)/);if(!n[n.length-1])n.pop();return n}return e.match(/.*?\\n|.+$/gs)||[]}var fu=Symbol.for("pv"),uu=0;function Nr(e,t,n,l,o,r){t||(t={});var f,u,_=t;if("ref"in _&&typeof e!="function")for(u in _={},t)u=="ref"?f=t[u]:_[u]=t[u];var p={type:e,props:_,key:n,ref:f,__k:null,__:null,__b:0,__e:null,__c:null,constructor:fu,__v:--uu,__i:-1,__u:0};return(o||r)&&(p.__source=o,p.__self=r),ne.vnode&&ne.vnode(p),p}var cu="u-hz",au="u-vt",_u="u-title",pu="u-wrap",hu="u-under",du="u-over",mu="u-axis",gn="u-off",gu="u-select",vu="u-cursor-x",yu="u-cursor-y",wu="u-cursor-pt",Su="u-legend",ku="u-live",xu="u-inline",bu="u-series",Tu="u-marker",Hr="u-label",Pu="u-value";var Fr="#0000";var Xn=typeof window<"u",Qi=Xn?document:null,Yn=Xn?window:null,Eu=Xn?navigator:null,se,$l;function Xi(){let e=devicePixelRatio;if(se!=e)se=e,$l&&to("change",$l,Xi),$l=matchMedia(\`(min-resolution: \${se-0.001}dppx) and (max-resolution: \${se+0.001}dppx)\`),vn("change",$l,Xi),Yn.dispatchEvent(new CustomEvent("dppxchange"))}function rt(e,t){if(t!=null){let n=e.classList;!n.contains(t)&&n.add(t)}}function eo(e,t){let n=e.classList;n.contains(t)&&n.remove(t)}function ye(e,t,n){e.style[t]=n+"px"}function kt(e,t,n,l){let o=Qi.createElement(e);if(t!=null)rt(o,t);if(n!=null)n.insertBefore(o,l);return o}function dt(e,t){return kt("div",e,t)}var Rr=new WeakMap;function Lt(e,t,n,l,o){let r="translate("+t+"px,"+n+"px)",f=Rr.get(e);if(r!=f)if(e.style.transform=r,Rr.set(e,r),t<0||n<0||t>l||n>o)rt(e,gn);else eo(e,gn)}var Vr=new WeakMap;function Wr(e,t,n){let l=t+n,o=Vr.get(e);if(l!=o)Vr.set(e,l),e.style.background=t,e.style.borderColor=n}var zr=new WeakMap;function Ir(e,t,n,l){let o=t+""+n,r=zr.get(e);if(o!=r)zr.set(e,o),e.style.height=n+"px",e.style.width=t+"px",e.style.marginLeft=l?-t/2+"px":0,e.style.marginTop=l?-n/2+"px":0}var fo={passive:!0},Du={...fo,capture:!0};function vn(e,t,n,l){t.addEventListener(e,n,l?Du:fo)}function to(e,t,n,l){t.removeEventListener(e,n,fo)}Xn&&Xi();function xt(e,t,n,l){let o;n=n||0,l=l||t.length-1;let r=l<=2147483647;while(l-n>1)if(o=r?n+l>>1:st((n+l)/2),t[o]<e)n=o;else l=o;if(e-t[n]<=t[l]-e)return n;return l}function ds(e){return(n,l,o)=>{let r=-1,f=-1;for(let u=l;u<=o;u++)if(e(n[u])){r=u;break}for(let u=o;u>=l;u--)if(e(n[u])){f=u;break}return[r,f]}}var ms=(e)=>e!=null,gs=(e)=>e!=null&&e>0,Ql=ds(ms),Mu=ds(gs);function Cu(e,t,n,l=0,o=!1){let r=o?Mu:Ql,f=o?gs:ms;[t,n]=r(e,t,n);let u=e[t],_=e[t];if(t>-1)if(l==1)u=e[t],_=e[n];else if(l==-1)u=e[n],_=e[t];else for(let p=t;p<=n;p++){let d=e[p];if(f(d)){if(d<u)u=d;else if(d>_)_=d}}return[u??_e,_??-_e]}function Xl(e,t,n,l){let o=Ur(e),r=Ur(t);if(e==t)if(o==-1)e*=n,t/=n;else e/=n,t*=n;let f=n==10?Wt:vs,u=o==1?st:mt,_=r==1?mt:st,p=u(f(Ne(e))),d=_(f(Ne(t))),g=Kn(n,p),v=Kn(n,d);if(n==10){if(p<0)g=pe(g,-p);if(d<0)v=pe(v,-d)}if(l||n==2)e=g*o,t=v*r;else e=ks(e,g),t=ei(t,v);return[e,t]}function uo(e,t,n,l){let o=Xl(e,t,n,l);if(e==0)o[0]=0;if(t==0)o[1]=0;return o}var co=0.1,Gr={mode:3,pad:co},vl={pad:0,soft:null,mode:0},Au={min:vl,max:vl};function Jl(e,t,n,l){if(ti(n))return jr(e,t,n);return vl.pad=n,vl.soft=l?0:null,vl.mode=l?3:0,jr(e,t,Au)}function oe(e,t){return e==null?t:e}function Lu(e,t,n){t=oe(t,0),n=oe(n,e.length-1);while(t<=n){if(e[t]!=null)return!0;t++}return!1}function jr(e,t,n){let{min:l,max:o}=n,r=oe(l.pad,0),f=oe(o.pad,0),u=oe(l.hard,-_e),_=oe(o.hard,_e),p=oe(l.soft,_e),d=oe(o.soft,-_e),g=oe(l.mode,0),v=oe(o.mode,0),m=t-e,k=Wt(m),E=Je(Ne(e),Ne(t)),b=Wt(E),M=Ne(b-k);if(m<0.000000000000000000000001||M>10){if(m=0,e==0||t==0){if(m=0.000000000000000000000001,g==2&&p!=_e)r=0;if(v==2&&d!=-_e)f=0}}let w=m||E||1000,C=Wt(w),x=Kn(10,st(C)),q=w*(m==0?e==0?0.1:1:r),O=pe(ks(e-q,x/10),24),Y=e>=p&&(g==1||g==3&&O<=p||g==2&&O>=p)?p:_e,A=Je(u,O<Y&&e>=Y?Y:bt(Y,O)),U=w*(m==0?t==0?0.1:1:f),V=pe(ei(t+U,x/10),24),P=t<=d&&(v==1||v==3&&V>=d||v==2&&V<=d)?d:-_e,I=bt(_,V>P&&t<=P?P:Je(P,V));if(A==I&&A==0)I=100;return[A,I]}var Ou=new Intl.NumberFormat(Xn?Eu.language:"en-US"),ao=(e)=>Ou.format(e),ft=Math,{PI:Kl,abs:Ne,floor:st,round:Oe,ceil:mt,min:bt,max:Je,pow:Kn,sign:Ur,log10:Wt,log2:vs}=ft,Nu=(e,t=1)=>ft.sinh(e)*t,Yi=(e,t=1)=>ft.asinh(e/t),_e=1/0;function Br(e){return(Wt((e^e>>31)-(e>>31))|0)+1}function no(e,t,n){return bt(Je(e,t),n)}function ys(e){return typeof e=="function"}function ee(e){return ys(e)?e:()=>e}var Hu=()=>{},ws=(e)=>e,Ss=(e,t)=>t,Fu=(e)=>null,$r=(e)=>!0,qr=(e,t)=>e==t,Ru=/\\.\\d*?(?=9{6,}|0{6,})/gm,yn=(e)=>{if(bs(e)||Qt.has(e))return e;let t=\`\${e}\`,n=t.match(Ru);if(n==null)return e;let l=n[0].length-1;if(t.indexOf("e-")!=-1){let[o,r]=t.split("e");return+\`\${yn(o)}e\${r}\`}return pe(e,l)};function dn(e,t){return yn(pe(yn(e/t))*t)}function ei(e,t){return yn(mt(yn(e/t))*t)}function ks(e,t){return yn(st(yn(e/t))*t)}function pe(e,t=0){if(bs(e))return e;let n=10**t,l=e*n*(1+Number.EPSILON);return Oe(l)/n}var Qt=new Map;function xs(e){return((""+e).split(".")[1]||"").length}function wl(e,t,n,l){let o=[],r=l.map(xs);for(let f=t;f<n;f++){let u=Ne(f),_=pe(Kn(e,f),u);for(let p=0;p<l.length;p++){let d=e==10?+\`\${l[p]}e\${f}\`:l[p]*_,g=(f>=0?0:u)+(f>=r[p]?0:r[p]),v=e==10?d:pe(d,g);o.push(v),Qt.set(v,g)}}return o}var yl={},_o=[],Jn=[null,null],Zt=Array.isArray,bs=Number.isInteger,Vu=(e)=>e===void 0;function Yr(e){return typeof e=="string"}function ti(e){let t=!1;if(e!=null){let n=e.constructor;t=n==null||n==Object}return t}function Wu(e){return e!=null&&typeof e=="object"}var zu=Object.getPrototypeOf(Uint8Array),Ts="__proto__";function Zn(e,t=ti){let n;if(Zt(e)){let l=e.find((o)=>o!=null);if(Zt(l)||t(l)){n=Array(e.length);for(let o=0;o<e.length;o++)n[o]=Zn(e[o],t)}else n=e.slice()}else if(e instanceof zu)n=e.slice();else if(t(e)){n={};for(let l in e)if(l!=Ts)n[l]=Zn(e[l],t)}else n=e;return n}function Me(e){let t=arguments;for(let n=1;n<t.length;n++){let l=t[n];for(let o in l)if(o!=Ts)if(ti(e[o]))Me(e[o],Zn(l[o]));else e[o]=Zn(l[o])}return e}var Iu=0,Gu=1,ju=2;function Uu(e,t,n){for(let l=0,o,r=-1;l<t.length;l++){let f=t[l];if(f>r){o=f-1;while(o>=0&&e[o]==null)e[o--]=null;o=f+1;while(o<n&&e[o]==null)e[r=o++]=null}}}function Bu(e,t){if(Yu(e)){let f=e[0].slice();for(let u=1;u<e.length;u++)f.push(...e[u].slice(1));if(!Ku(f[0]))f=qu(f);return f}let n=new Set;for(let f=0;f<e.length;f++){let _=e[f][0],p=_.length;for(let d=0;d<p;d++)n.add(_[d])}let l=[Array.from(n).sort((f,u)=>f-u)],o=l[0].length,r=new Map;for(let f=0;f<o;f++)r.set(l[0][f],f);for(let f=0;f<e.length;f++){let u=e[f],_=u[0];for(let p=1;p<u.length;p++){let d=u[p],g=Array(o).fill(void 0),v=t?t[f][p]:Gu,m=[];for(let k=0;k<d.length;k++){let E=d[k],b=r.get(_[k]);if(E===null){if(v!=Iu){if(g[b]=E,v==ju)m.push(b)}}else g[b]=E}Uu(g,m,o),l.push(g)}}return l}var $u=typeof queueMicrotask>"u"?(e)=>Promise.resolve().then(e):queueMicrotask;function qu(e){let t=e[0],n=t.length,l=Array(n);for(let r=0;r<l.length;r++)l[r]=r;l.sort((r,f)=>t[r]-t[f]);let o=[];for(let r=0;r<e.length;r++){let f=e[r],u=Array(n);for(let _=0;_<n;_++)u[_]=f[l[_]];o.push(u)}return o}function Yu(e){let t=e[0][0],n=t.length;for(let l=1;l<e.length;l++){let o=e[l][0];if(o.length!=n)return!1;if(o!=t){for(let r=0;r<n;r++)if(o[r]!=t[r])return!1}}return!0}function Ku(e,t=100){let n=e.length;if(n<=1)return!0;let l=0,o=n-1;while(l<=o&&e[l]==null)l++;while(o>=l&&e[o]==null)o--;if(o<=l)return!0;let r=Je(1,st((o-l+1)/t));for(let f=e[l],u=l+r;u<=o;u+=r){let _=e[u];if(_!=null){if(_<=f)return!1;f=_}}return!0}var Ps=["January","February","March","April","May","June","July","August","September","October","November","December"],Es=["Sunday","Monday","Tuesday","Wednesday","Thursday","Friday","Saturday"];function Ds(e){return e.slice(0,3)}var Ju=Es.map(Ds),Zu=Ps.map(Ds),Qu={MMMM:Ps,MMM:Zu,WWWW:Es,WWW:Ju};function ml(e){return(e<10?"0":"")+e}function Xu(e){return(e<10?"00":e<100?"0":"")+e}var ec={YYYY:(e)=>e.getFullYear(),YY:(e)=>(e.getFullYear()+"").slice(2),MMMM:(e,t)=>t.MMMM[e.getMonth()],MMM:(e,t)=>t.MMM[e.getMonth()],MM:(e)=>ml(e.getMonth()+1),M:(e)=>e.getMonth()+1,DD:(e)=>ml(e.getDate()),D:(e)=>e.getDate(),WWWW:(e,t)=>t.WWWW[e.getDay()],WWW:(e,t)=>t.WWW[e.getDay()],HH:(e)=>ml(e.getHours()),H:(e)=>e.getHours(),h:(e)=>{let t=e.getHours();return t==0?12:t>12?t-12:t},AA:(e)=>e.getHours()>=12?"PM":"AM",aa:(e)=>e.getHours()>=12?"pm":"am",a:(e)=>e.getHours()>=12?"p":"a",mm:(e)=>ml(e.getMinutes()),m:(e)=>e.getMinutes(),ss:(e)=>ml(e.getSeconds()),s:(e)=>e.getSeconds(),fff:(e)=>Xu(e.getMilliseconds())};function po(e,t){t=t||Qu;let n=[],l=/\\{([a-z]+)\\}|[^{]+/gi,o;while(o=l.exec(e))n.push(o[0][0]=="{"?ec[o[1]]:o[0]);return(r)=>{let f="";for(let u=0;u<n.length;u++)f+=typeof n[u]=="string"?n[u]:n[u](r,t);return f}}var tc=new Intl.DateTimeFormat().resolvedOptions().timeZone;function nc(e,t){let n;if(t=="UTC"||t=="Etc/UTC")n=new Date(+e+e.getTimezoneOffset()*60000);else if(t==tc)n=e;else n=new Date(e.toLocaleString("en-US",{timeZone:t})),n.setMilliseconds(e.getMilliseconds());return n}var Ms=(e)=>e%1==0,Zl=[1,2,2.5,5],lc=wl(10,-32,0,Zl),Cs=wl(10,0,32,Zl),ic=Cs.filter(Ms),mn=lc.concat(Cs),ho=\`
\`,As="{YYYY}",Kr=ho+As,Ls="{M}/{D}",gl=ho+Ls,ql=gl+"/{YY}",Os="{aa}",oc="{h}:{mm}",qn=oc+Os,Jr=ho+qn,Zr=":{ss}",ue=null;function Ns(e){let t=e*1000,n=t*60,l=n*60,o=l*24,r=o*30,f=o*365,_=(e==1?wl(10,0,3,Zl).filter(Ms):wl(10,-3,0,Zl)).concat([t,t*5,t*10,t*15,t*30,n,n*5,n*10,n*15,n*30,l,l*2,l*3,l*4,l*6,l*8,l*12,o,o*2,o*3,o*4,o*5,o*6,o*7,o*8,o*9,o*10,o*15,r,r*2,r*3,r*4,r*6,f,f*2,f*5,f*10,f*25,f*50,f*100]),p=[[f,As,ue,ue,ue,ue,ue,ue,1],[o*28,"{MMM}",Kr,ue,ue,ue,ue,ue,1],[o,Ls,Kr,ue,ue,ue,ue,ue,1],[l,"{h}"+Os,ql,ue,gl,ue,ue,ue,1],[n,qn,ql,ue,gl,ue,ue,ue,1],[t,Zr,ql+" "+qn,ue,gl+" "+qn,ue,Jr,ue,1],[e,Zr+".{fff}",ql+" "+qn,ue,gl+" "+qn,ue,Jr,ue,1]];function d(g){return(v,m,k,E,b,M)=>{let w=[],C=b>=f,x=b>=r&&b<f,q=g(k),O=pe(q*e,3),Y=Ki(q.getFullYear(),C?0:q.getMonth(),x||C?1:q.getDate()),A=pe(Y*e,3);if(x||C){let U=x?b/r:0,V=C?b/f:0,P=O==A?O:pe(Ki(Y.getFullYear()+V,Y.getMonth()+U,1)*e,3),I=new Date(Oe(P/e)),L=I.getFullYear(),K=I.getMonth();for(let j=0;P<=E;j++){let te=Ki(L+V*j,K+U*j,1),G=te-g(pe(te*e,3));if(P=pe((+te+G)*e,3),P<=E)w.push(P)}}else{let U=b>=o?o:b,V=st(k)-st(O),P=A+V+ei(O-A,U);w.push(P);let I=g(P),L=I.getHours()+I.getMinutes()/n+I.getSeconds()/l,K=b/l,j=v.axes[m]._space,te=M/j;while(!0){if(P=pe(P+b,e==1?0:3),P>E)break;if(K>1){let G=st(pe(L+K,6))%24,le=g(P).getHours()-G;if(le>1)le=-1;P-=le*l,L=(L+K)%24;let ce=w[w.length-1];if(pe((P-ce)/b,3)*te>=0.7)w.push(P)}else w.push(P)}}return w}}return[_,p,d]}var[rc,sc,fc]=Ns(1),[uc,cc,ac]=Ns(0.001);wl(2,-53,53,[1]);function Qr(e,t){return e.map((n)=>n.map((l,o)=>o==0||o==8||l==null?l:t(o==1||n[8]==0?l:n[1]+l)))}function Xr(e,t){return(n,l,o,r,f)=>{let u=t.find((k)=>f>=k[0])||t[t.length-1],_,p,d,g,v,m;return l.map((k)=>{let E=e(k),b=E.getFullYear(),M=E.getMonth(),w=E.getDate(),C=E.getHours(),x=E.getMinutes(),q=E.getSeconds(),O=b!=_&&u[2]||M!=p&&u[3]||w!=d&&u[4]||C!=g&&u[5]||x!=v&&u[6]||q!=m&&u[7]||u[1];return _=b,p=M,d=w,g=C,v=x,m=q,O(E)})}}function _c(e,t){let n=po(t);return(l,o,r,f,u)=>o.map((_)=>n(e(_)))}function Ki(e,t,n){return new Date(e,t,n)}function es(e,t){return t(e)}var pc="{YYYY}-{MM}-{DD} {h}:{mm}{aa}";function ts(e,t){return(n,l,o,r)=>r==null?"--":t(e(l))}function hc(e,t){let n=e.series[t];return n.width?n.stroke(e,t):n.points.width?n.points.stroke(e,t):null}function dc(e,t){return e.series[t].fill(e,t)}var mc={show:!0,live:!0,isolate:!1,mount:Hu,markers:{show:!0,width:2,stroke:hc,fill:dc,dash:"solid"},idx:null,idxs:null,values:[]};function gc(e,t){let n=e.cursor.points,l=dt(),o=n.size(e,t);ye(l,"width",o),ye(l,"height",o);let r=o/-2;ye(l,"marginLeft",r),ye(l,"marginTop",r);let f=n.width(e,t,o);return f&&ye(l,"borderWidth",f),l}function vc(e,t){let n=e.series[t].points;return n._fill||n._stroke}function yc(e,t){let n=e.series[t].points;return n._stroke||n._fill}function wc(e,t){return e.series[t].points.size}var Ji=[0,0];function Sc(e,t,n){return Ji[0]=t,Ji[1]=n,Ji}function Yl(e,t,n,l=!0){return(o)=>{o.button==0&&(!l||o.target==t)&&n(o)}}function Zi(e,t,n,l=!0){return(o)=>{(!l||o.target==t)&&n(o)}}var kc={show:!0,x:!0,y:!0,lock:!1,move:Sc,points:{one:!1,show:gc,size:wc,width:0,stroke:yc,fill:vc},bind:{mousedown:Yl,mouseup:Yl,click:Yl,dblclick:Yl,mousemove:Zi,mouseleave:Zi,mouseenter:Zi},drag:{setScale:!0,x:!0,y:!1,dist:0,uni:null,click:(e,t)=>{t.stopPropagation(),t.stopImmediatePropagation()},_x:!1,_y:!1},focus:{dist:(e,t,n,l,o)=>l-o,prox:-1,bias:0},hover:{skip:[void 0],prox:null,bias:0},left:-10,top:-10,idx:null,dataIdx:null,idxs:null,event:null},Hs={show:!0,stroke:"rgba(0,0,0,0.07)",width:2},mo=Me({},Hs,{filter:Ss}),Fs=Me({},mo,{size:10}),Rs=Me({},Hs,{show:!1}),go='12px system-ui, -apple-system, "Segoe UI", Roboto, "Helvetica Neue", Arial, "Noto Sans", sans-serif, "Apple Color Emoji", "Segoe UI Emoji", "Segoe UI Symbol", "Noto Color Emoji"',Vs="bold "+go,Ws=1.5,ns={show:!0,scale:"x",stroke:"#000",space:50,gap:5,alignTo:1,size:50,labelGap:0,labelSize:30,labelFont:Vs,side:2,grid:mo,ticks:Fs,border:Rs,font:go,lineGap:Ws,rotate:0},xc="Value",bc="Time",ls={show:!0,scale:"x",auto:!1,sorted:1,min:_e,max:-_e,idxs:[]};function Tc(e,t,n,l,o){return t.map((r)=>r==null?"":ao(r))}function Pc(e,t,n,l,o,r,f){let u=[],_=Qt.get(o)||0;n=f?n:pe(ei(n,o),_);for(let p=n;p<=l;p=pe(p+o,_))u.push(Object.is(p,-0)?0:p);return u}function lo(e,t,n,l,o,r,f){let u=[],_=e.scales[e.axes[t].scale].log,p=_==10?Wt:vs,d=st(p(n));if(o=Kn(_,d),_==10)o=mn[xt(o,mn)];let g=n,v=o*_;if(_==10)v=mn[xt(v,mn)];do{if(u.push(g),g=g+o,_==10&&!Qt.has(g))g=pe(g,Qt.get(o));if(g>=v){if(o=g,v=o*_,_==10)v=mn[xt(v,mn)]}}while(g<=l);return u}function Ec(e,t,n,l,o,r,f){let _=e.scales[e.axes[t].scale].asinh,p=l>_?lo(e,t,Je(_,n),l,o):[_],d=l>=0&&n<=0?[0]:[];return(n<-_?lo(e,t,Je(_,-l),-n,o):[_]).reverse().map((v)=>-v).concat(d,p)}var zs=/./,Dc=/[12357]/,Mc=/[125]/,is=/1/,io=(e,t,n,l)=>e.map((o,r)=>t==4&&o==0||r%l==0&&n.test(o.toExponential()[o<0?1:0])?o:null);function Cc(e,t,n,l,o){let r=e.axes[n],f=r.scale,u=e.scales[f],_=e.valToPos,p=r._space,d=_(10,f),g=_(9,f)-d>=p?zs:_(7,f)-d>=p?Dc:_(5,f)-d>=p?Mc:is;if(g==is){let v=Ne(_(1,f)-d);if(v<p)return io(t.slice().reverse(),u.distr,g,mt(p/v)).reverse()}return io(t,u.distr,g,1)}function Ac(e,t,n,l,o){let r=e.axes[n],{scale:f,_space:u}=r,_=e.valToPos,p=Ne(_(1,f)-_(2,f));if(p<u)return io(t.slice().reverse(),3,zs,mt(u/p)).reverse();return t}function Lc(e,t,n,l){return l==null?"--":t==null?"":ao(t)}var os={show:!0,scale:"y",stroke:"#000",space:30,gap:5,alignTo:1,size:50,labelGap:0,labelSize:30,labelFont:Vs,side:3,grid:mo,ticks:Fs,border:Rs,font:go,lineGap:Ws,rotate:0};function Oc(e,t){let n=3+(e||1)*2;return pe(n*t,3)}function Nc(e,t){let{scale:n,idxs:l}=e.series[0],o=e._data[0],r=e.valToPos(o[l[0]],n,!0),f=e.valToPos(o[l[1]],n,!0),u=Ne(f-r),_=e.series[t],p=u/(_.points.space*se);return l[1]-l[0]<=p}var rs={scale:null,auto:!0,sorted:0,min:_e,max:-_e},Is=(e,t,n,l,o)=>o,ss={show:!0,auto:!0,sorted:0,gaps:Is,alpha:1,facets:[Me({},rs,{scale:"x"}),Me({},rs,{scale:"y"})]},fs={scale:"y",auto:!0,sorted:0,show:!0,spanGaps:!1,gaps:Is,alpha:1,points:{show:Nc,filter:null},values:null,min:_e,max:-_e,idxs:[],path:null,clip:null};function Hc(e,t,n,l,o){return n/10}var Gs={time:!0,auto:!0,distr:1,log:10,asinh:1,min:null,max:null,dir:1,ori:0},Fc=Me({},Gs,{time:!1,ori:1}),us={};function js(e,t){let n=us[e];if(!n){if(n={key:e,plots:[],sub(l){n.plots.push(l)},unsub(l){n.plots=n.plots.filter((o)=>o!=l)},pub(l,o,r,f,u,_,p){for(let d=0;d<n.plots.length;d++)n.plots[d]!=o&&n.plots[d].pub(l,o,r,f,u,_,p)}},e!=null)us[e]=n}return n}var Qn=1,oo=2;function wn(e,t,n){let l=e.mode,o=e.series[t],r=l==2?e._data[t]:e._data,{scales:f,bbox:u}=e,_=r[0],p=l==2?r[1]:r[t],d=l==2?f[o.facets[0].scale]:f[e.series[0].scale],g=l==2?f[o.facets[1].scale]:f[o.scale],{left:v,top:m,width:k,height:E}=u,{valToPosH:b,valToPosV:M}=e;return d.ori==0?n(o,_,p,d,g,b,M,v,m,k,E,li,el,oi,Bs,qs):n(o,_,p,d,g,M,b,m,v,E,k,ii,tl,wo,$s,Ys)}function vo(e,t){let n=0,l=0,o=oe(e.bands,_o);for(let r=0;r<o.length;r++){let f=o[r];if(f.series[0]==t)n=f.dir;else if(f.series[1]==t)if(f.dir==1)l|=1;else l|=2}return[n,l==1?-1:l==2?1:l==3?2:0]}function Rc(e,t,n,l,o){let r=e.mode,f=e.series[t],u=r==2?f.facets[1].scale:f.scale,_=e.scales[u];return o==-1?_.min:o==1?_.max:_.distr==3?_.dir==1?_.min:_.max:0}function zt(e,t,n,l,o,r){return wn(e,t,(f,u,_,p,d,g,v,m,k,E,b)=>{let M=f.pxRound,w=p.dir*(p.ori==0?1:-1),C=p.ori==0?el:tl,x,q;if(w==1)x=n,q=l;else x=l,q=n;let O=M(g(u[x],p,E,m)),Y=M(v(_[x],d,b,k)),A=M(g(u[q],p,E,m)),U=M(v(r==1?d.max:d.min,d,b,k)),V=new Path2D(o);return C(V,A,U),C(V,O,U),C(V,O,Y),V})}function ni(e,t,n,l,o,r){let f=null;if(e.length>0){f=new Path2D;let u=t==0?oi:wo,_=n;for(let g=0;g<e.length;g++){let v=e[g];if(v[1]>v[0]){let m=v[0]-_;m>0&&u(f,_,l,m,l+r),_=v[1]}}let p=n+o-_,d=10;p>0&&u(f,_,l-d/2,p,l+r+d)}return f}function Vc(e,t,n){let l=e[e.length-1];if(l&&l[0]==t)l[1]=n;else e.push([t,n])}function yo(e,t,n,l,o,r,f){let u=[],_=e.length;for(let p=o==1?n:l;p>=n&&p<=l;p+=o)if(t[p]===null){let g=p,v=p;if(o==1)while(++p<=l&&t[p]===null)v=p;else while(--p>=n&&t[p]===null)v=p;let m=r(e[g]),k=v==g?m:r(e[v]),E=g-o;m=f<=0&&E>=0&&E<_?r(e[E]):m;let M=v+o;if(k=f>=0&&M>=0&&M<_?r(e[M]):k,k>=m)u.push([m,k])}return u}function cs(e){return e==0?ws:e==1?Oe:(t)=>dn(t,e)}function Us(e){let t=e==0?li:ii,n=e==0?(o,r,f,u,_,p)=>{o.arcTo(r,f,u,_,p)}:(o,r,f,u,_,p)=>{o.arcTo(f,r,_,u,p)},l=e==0?(o,r,f,u,_)=>{o.rect(r,f,u,_)}:(o,r,f,u,_)=>{o.rect(f,r,_,u)};return(o,r,f,u,_,p=0,d=0)=>{if(p==0&&d==0)l(o,r,f,u,_);else p=bt(p,u/2,_/2),d=bt(d,u/2,_/2),t(o,r+p,f),n(o,r+u,f,r+u,f+_,p),n(o,r+u,f+_,r,f+_,d),n(o,r,f+_,r,f,d),n(o,r,f,r+u,f,p),o.closePath()}}var li=(e,t,n)=>{e.moveTo(t,n)},ii=(e,t,n)=>{e.moveTo(n,t)},el=(e,t,n)=>{e.lineTo(t,n)},tl=(e,t,n)=>{e.lineTo(n,t)},oi=Us(0),wo=Us(1),Bs=(e,t,n,l,o,r)=>{e.arc(t,n,l,o,r)},$s=(e,t,n,l,o,r)=>{e.arc(n,t,l,o,r)},qs=(e,t,n,l,o,r,f)=>{e.bezierCurveTo(t,n,l,o,r,f)},Ys=(e,t,n,l,o,r,f)=>{e.bezierCurveTo(n,t,o,l,f,r)};function Ks(e){return(t,n,l,o,r)=>wn(t,n,(f,u,_,p,d,g,v,m,k,E,b)=>{let{pxRound:M,points:w}=f,C,x;if(p.ori==0)C=li,x=Bs;else C=ii,x=$s;let q=pe(w.width*se,3),O=(w.size-w.width)/2*se,Y=pe(O*2,3),A=new Path2D,U=new Path2D,{left:V,top:P,width:I,height:L}=t.bbox;oi(U,V-Y,P-Y,I+Y*2,L+Y*2);let K=(j)=>{if(_[j]!=null){let te=M(g(u[j],p,E,m)),G=M(v(_[j],d,b,k));C(A,te+O,G),x(A,te,G,O,0,Kl*2)}};if(r)r.forEach(K);else for(let j=l;j<=o;j++)K(j);return{stroke:q>0?A:null,fill:A,clip:U,flags:Qn|oo}})}function Js(e){return(t,n,l,o,r,f)=>{if(l!=o){if(r!=l&&f!=l)e(t,n,l);if(r!=o&&f!=o)e(t,n,o);e(t,n,f)}}}var Wc=Js(el),zc=Js(tl);function Zs(e){let t=oe(e?.alignGaps,0);return(n,l,o,r)=>wn(n,l,(f,u,_,p,d,g,v,m,k,E,b)=>{[o,r]=Ql(_,o,r);let M=f.pxRound,w=(L)=>M(g(L,p,E,m)),C=(L)=>M(v(L,d,b,k)),x,q;if(p.ori==0)x=el,q=Wc;else x=tl,q=zc;let O=p.dir*(p.ori==0?1:-1),Y={stroke:new Path2D,fill:null,clip:null,band:null,gaps:null,flags:Qn},A=Y.stroke,U=!1;if(r-o>=E*4){let L=(W)=>n.posToVal(W,p.key,!0),K=null,j=null,te,G,Ze,we=w(u[O==1?o:r]),le=w(u[o]),ce=w(u[r]),Q=L(O==1?le+1:ce-1);for(let W=O==1?o:r;W>=o&&W<=r;W+=O){let Ce=u[W],Se=(O==1?Ce<Q:Ce>Q)?we:w(Ce),fe=_[W];if(Se==we){if(fe!=null){if(G=fe,K==null)x(A,Se,C(G)),te=K=j=G;else if(G<K)K=G;else if(G>j)j=G}else if(fe===null)U=!0}else{if(K!=null)q(A,we,C(K),C(j),C(te),C(G));if(fe!=null)G=fe,x(A,Se,C(G)),K=j=te=G;else if(K=j=null,fe===null)U=!0;we=Se,Q=L(we+O)}}if(K!=null&&K!=j&&Ze!=we)q(A,we,C(K),C(j),C(te),C(G))}else for(let L=O==1?o:r;L>=o&&L<=r;L+=O){let K=_[L];if(K===null)U=!0;else if(K!=null)x(A,w(u[L]),C(K))}let[P,I]=vo(n,l);if(f.fill!=null||P!=0){let L=Y.fill=new Path2D(A),K=f.fillTo(n,l,f.min,f.max,P),j=C(K),te=w(u[o]),G=w(u[r]);if(O==-1)[G,te]=[te,G];x(L,G,j),x(L,te,j)}if(!f.spanGaps){let L=[];U&&L.push(...yo(u,_,o,r,O,w,t)),Y.gaps=L=f.gaps(n,l,o,r,L),Y.clip=ni(L,p.ori,m,k,E,b)}if(I!=0)Y.band=I==2?[zt(n,l,o,r,A,-1),zt(n,l,o,r,A,1)]:zt(n,l,o,r,A,I);return Y})}function Ic(e){let t=oe(e.align,1),n=oe(e.ascDesc,!1),l=oe(e.alignGaps,0),o=oe(e.extend,!1);return(r,f,u,_)=>wn(r,f,(p,d,g,v,m,k,E,b,M,w,C)=>{[u,_]=Ql(g,u,_);let x=p.pxRound,{left:q,width:O}=r.bbox,Y=(le)=>x(k(le,v,w,b)),A=(le)=>x(E(le,m,C,M)),U=v.ori==0?el:tl,V={stroke:new Path2D,fill:null,clip:null,band:null,gaps:null,flags:Qn},P=V.stroke,I=v.dir*(v.ori==0?1:-1),L=A(g[I==1?u:_]),K=Y(d[I==1?u:_]),j=K,te=K;if(o&&t==-1)te=q,U(P,te,L);U(P,K,L);for(let le=I==1?u:_;le>=u&&le<=_;le+=I){let ce=g[le];if(ce==null)continue;let Q=Y(d[le]),W=A(ce);if(t==1)U(P,Q,L);else U(P,j,W);U(P,Q,W),L=W,j=Q}let G=j;if(o&&t==1)G=q+O,U(P,G,L);let[Ze,we]=vo(r,f);if(p.fill!=null||Ze!=0){let le=V.fill=new Path2D(P),ce=p.fillTo(r,f,p.min,p.max,Ze),Q=A(ce);U(le,G,Q),U(le,te,Q)}if(!p.spanGaps){let le=[];le.push(...yo(d,g,u,_,I,Y,l));let ce=p.width*se/2,Q=n||t==1?ce:-ce,W=n||t==-1?-ce:ce;le.forEach((Ce)=>{Ce[0]+=Q,Ce[1]+=W}),V.gaps=le=p.gaps(r,f,u,_,le),V.clip=ni(le,v.ori,b,M,w,C)}if(we!=0)V.band=we==2?[zt(r,f,u,_,P,-1),zt(r,f,u,_,P,1)]:zt(r,f,u,_,P,we);return V})}function as(e,t,n,l,o,r,f=_e){if(e.length>1){let u=null;for(let _=0,p=1/0;_<e.length;_++)if(t[_]!==void 0){if(u!=null){let d=Ne(e[_]-e[u]);if(d<p)p=d,f=Ne(n(e[_],l,o,r)-n(e[u],l,o,r))}u=_}}return f}function Gc(e){e=e||yl;let t=oe(e.size,[0.6,_e,1]),n=e.align||0,l=e.gap||0,o=e.radius;o=o==null?[0,0]:typeof o=="number"?[o,0]:o;let r=ee(o),f=1-t[0],u=oe(t[1],_e),_=oe(t[2],1),p=oe(e.disp,yl),d=oe(e.each,(m)=>{}),{fill:g,stroke:v}=p;return(m,k,E,b)=>wn(m,k,(M,w,C,x,q,O,Y,A,U,V,P)=>{let I=M.pxRound,L=n,K=l*se,j=u*se,te=_*se,G,Ze;if(x.ori==0)[G,Ze]=r(m,k);else[Ze,G]=r(m,k);let we=x.dir*(x.ori==0?1:-1),le=x.ori==0?oi:wo,ce=x.ori==0?d:(F,he,Ae,bn,tn,Pt,nn)=>{d(F,he,Ae,tn,bn,nn,Pt)},Q=oe(m.bands,_o).find((F)=>F.series[0]==k),W=Q!=null?Q.dir:0,Ce=M.fillTo(m,k,M.min,M.max,W),Be=I(Y(Ce,q,P,U)),Se,fe,gt,et=V,be=I(M.width*se),Tt=!1,Ot=null,ut=null,It=null,Sn=null;if(g!=null&&(be==0||v!=null)){if(Tt=!0,Ot=g.values(m,k,E,b),ut=new Map,new Set(Ot).forEach((F)=>{if(F!=null)ut.set(F,new Path2D)}),be>0)It=v.values(m,k,E,b),Sn=new Map,new Set(It).forEach((F)=>{if(F!=null)Sn.set(F,new Path2D)})}let{x0:kn,size:nl}=p;if(kn!=null&&nl!=null){if(L=1,w=kn.values(m,k,E,b),kn.unit==2)w=w.map((Ae)=>m.posToVal(A+Ae*V,x.key,!0));let F=nl.values(m,k,E,b);if(nl.unit==2)fe=F[0]*V;else fe=O(F[0],x,V,A)-O(0,x,V,A);et=as(w,C,O,x,V,A,et),gt=et-fe+K}else et=as(w,C,O,x,V,A,et),gt=et*f+K,fe=et-gt;if(gt<1)gt=0;if(be>=fe/2)be=0;if(gt<5)I=ws;let Sl=gt>0,Xt=et-gt-(Sl?be:0);fe=I(no(Xt,te,j)),Se=(L==0?fe/2:L==we?0:fe)-L*we*((L==0?K/2:0)+(Sl?be/2:0));let $e={stroke:null,fill:null,clip:null,band:null,gaps:null,flags:0},xn=Tt?null:new Path2D,Nt=null;if(Q!=null)Nt=m.data[Q.series[1]];else{let{y0:F,y1:he}=p;if(F!=null&&he!=null)C=he.values(m,k,E,b),Nt=F.values(m,k,E,b)}let en=G*fe,Z=Ze*fe;for(let F=we==1?E:b;F>=E&&F<=b;F+=we){let he=C[F];if(he==null)continue;if(Nt!=null){let Qe=Nt[F]??0;if(he-Qe==0)continue;Be=Y(Qe,q,P,U)}let Ae=x.distr!=2||p!=null?w[F]:F,bn=O(Ae,x,V,A),tn=Y(oe(he,Ce),q,P,U),Pt=I(bn-Se),nn=I(Je(tn,Be)),tt=I(bt(tn,Be)),ct=nn-tt;if(he!=null){let Qe=he<0?Z:en,vt=he<0?en:Z;if(Tt){if(be>0&&It[F]!=null)le(Sn.get(It[F]),Pt,tt+st(be/2),fe,Je(0,ct-be),Qe,vt);if(Ot[F]!=null)le(ut.get(Ot[F]),Pt,tt+st(be/2),fe,Je(0,ct-be),Qe,vt)}else le(xn,Pt,tt+st(be/2),fe,Je(0,ct-be),Qe,vt);ce(m,k,F,Pt-be/2,tt,fe+be,ct)}}if(be>0)$e.stroke=Tt?Sn:xn;else if(!Tt)$e._fill=M.width==0?M._fill:M._stroke??M._fill,$e.width=0;return $e.fill=Tt?ut:xn,$e})}function jc(e,t){let n=oe(t?.alignGaps,0);return(l,o,r,f)=>wn(l,o,(u,_,p,d,g,v,m,k,E,b,M)=>{[r,f]=Ql(p,r,f);let w=u.pxRound,C=(G)=>w(v(G,d,b,k)),x=(G)=>w(m(G,g,M,E)),q,O,Y;if(d.ori==0)q=li,Y=el,O=qs;else q=ii,Y=tl,O=Ys;let A=d.dir*(d.ori==0?1:-1),U=C(_[A==1?r:f]),V=U,P=[],I=[];for(let G=A==1?r:f;G>=r&&G<=f;G+=A)if(p[G]!=null){let we=_[G],le=C(we);P.push(V=le),I.push(x(p[G]))}let L={stroke:e(P,I,q,Y,O,w),fill:null,clip:null,band:null,gaps:null,flags:Qn},K=L.stroke,[j,te]=vo(l,o);if(u.fill!=null||j!=0){let G=L.fill=new Path2D(K),Ze=u.fillTo(l,o,u.min,u.max,j),we=x(Ze);Y(G,V,we),Y(G,U,we)}if(!u.spanGaps){let G=[];G.push(...yo(_,p,r,f,A,C,n)),L.gaps=G=u.gaps(l,o,r,f,G),L.clip=ni(G,d.ori,k,E,b,M)}if(te!=0)L.band=te==2?[zt(l,o,r,f,K,-1),zt(l,o,r,f,K,1)]:zt(l,o,r,f,K,te);return L})}function Uc(e){return jc(Bc,e)}function Bc(e,t,n,l,o,r){let f=e.length;if(f<2)return null;let u=new Path2D;if(n(u,e[0],t[0]),f==2)l(u,e[1],t[1]);else{let _=Array(f),p=Array(f-1),d=Array(f-1),g=Array(f-1);for(let v=0;v<f-1;v++)d[v]=t[v+1]-t[v],g[v]=e[v+1]-e[v],p[v]=d[v]/g[v];_[0]=p[0];for(let v=1;v<f-1;v++)if(p[v]===0||p[v-1]===0||p[v-1]>0!==p[v]>0)_[v]=0;else if(_[v]=3*(g[v-1]+g[v])/((2*g[v]+g[v-1])/p[v-1]+(g[v]+2*g[v-1])/p[v]),!isFinite(_[v]))_[v]=0;_[f-1]=p[f-2];for(let v=0;v<f-1;v++)o(u,e[v]+g[v]/3,t[v]+_[v]*g[v]/3,e[v+1]-g[v]/3,t[v+1]-_[v+1]*g[v]/3,e[v+1],t[v+1])}return u}var ro=new Set;function _s(){for(let e of ro)e.syncRect(!0)}if(Xn)vn("resize",Yn,_s),vn("scroll",Yn,_s,!0),vn("dppxchange",Yn,()=>{Ue.pxRatio=se});var $c=Zs(),qc=Ks();function ps(e,t,n,l){return(l?[e[0],e[1]].concat(e.slice(2)):[e[0]].concat(e.slice(1))).map((r,f)=>so(r,f,t,n))}function Yc(e,t){return e.map((n,l)=>l==0?{}:Me({},t,n))}function so(e,t,n,l){return Me({},t==0?n:l,e)}function Qs(e,t,n){return t==null?Jn:[t,n]}var Kc=Qs;function Jc(e,t,n){return t==null?Jn:Jl(t,n,co,!0)}function Xs(e,t,n,l){return t==null?Jn:Xl(t,n,e.scales[l].log,!1)}var Zc=Xs;function ef(e,t,n,l){return t==null?Jn:uo(t,n,e.scales[l].log,!1)}var Qc=ef;function Xc(e,t,n,l,o){let r=Je(Br(e),Br(t)),f=t-e,u=xt(o/l*f,n);do{let _=n[u],p=l*_/f;if(p>=o&&r+(_<5?Qt.get(_):0)<=17)return[_,p]}while(++u<n.length);return[0,0]}function hs(e){let t,n;return e=e.replace(/(\\d+)px/,(l,o)=>(t=Oe((n=+o)*se))+"px"),[e,t,n]}function ea(e){if(e.show)[e.font,e.labelFont].forEach((t)=>{let n=pe(t[2]*se,1);t[0]=t[0].replace(/[0-9.]+px/,n+"px"),t[1]=n})}function Ue(e,t,n){let l={mode:oe(e.mode,1)},o=l.mode;function r(i,s,c,a){let h=s.valToPct(i);return a+c*(s.dir==-1?1-h:h)}function f(i,s,c,a){let h=s.valToPct(i);return a+c*(s.dir==-1?h:1-h)}function u(i,s,c,a){return s.ori==0?r(i,s,c,a):f(i,s,c,a)}l.valToPosH=r,l.valToPosV=f;let _=!1;l.status=0;let p=l.root=dt("uplot");if(e.id!=null)p.id=e.id;if(rt(p,e.class),e.title){let i=dt(_u,p);i.textContent=e.title}let d=kt("canvas"),g=l.ctx=d.getContext("2d"),v=dt(pu,p);vn("click",v,(i)=>{if(i.target===k)(de!=Hn||ke!=Fn)&&Ge.click(l,i)},!0);let m=l.under=dt(hu,v);v.appendChild(d);let k=l.over=dt(du,v);e=Zn(e);let E=+oe(e.pxAlign,1),b=cs(E);(e.plugins||[]).forEach((i)=>{if(i.opts)e=i.opts(l,e)||e});let M=e.ms||0.001,w=l.series=o==1?ps(e.series||[],ls,fs,!1):Yc(e.series||[null],ss),C=l.axes=ps(e.axes||[],ns,os,!0),x=l.scales={},q=l.bands=e.bands||[];q.forEach((i)=>{i.fill=ee(i.fill||null),i.dir=oe(i.dir,-1)});let O=o==2?w[1].facets[0].scale:w[0].scale,Y={axes:gf,series:_f},A=(e.drawOrder||["axes","series"]).map((i)=>Y[i]);function U(i){let s=i.distr==3?(c)=>Wt(c>0?c:i.clamp(l,c,i.min,i.max,i.key)):i.distr==4?(c)=>Yi(c,i.asinh):i.distr==100?(c)=>i.fwd(c):(c)=>c;return(c)=>{let a=s(c),{_min:h,_max:y}=i,S=y-h;return(a-h)/S}}function V(i){let s=x[i];if(s==null){let c=(e.scales||yl)[i]||yl;if(c.from!=null){V(c.from);let a=Me({},x[c.from],c,{key:i});a.valToPct=U(a),x[i]=a}else{s=x[i]=Me({},i==O?Gs:Fc,c),s.key=i;let a=s.time,h=s.range,y=Zt(h);if(i!=O||o==2&&!a){if(y&&(h[0]==null||h[1]==null))h={min:h[0]==null?Gr:{mode:1,hard:h[0],soft:h[0]},max:h[1]==null?Gr:{mode:1,hard:h[1],soft:h[1]}},y=!1;if(!y&&ti(h)){let S=h;h=(T,D,N)=>D==null?Jn:Jl(D,N,S)}}s.range=ee(h||(a?Kc:i==O?s.distr==3?Zc:s.distr==4?Qc:Qs:s.distr==3?Xs:s.distr==4?ef:Jc)),s.auto=ee(y?!1:s.auto),s.clamp=ee(s.clamp||Hc),s._min=s._max=null,s.valToPct=U(s)}}}if(V("x"),V("y"),o==1)w.forEach((i)=>{V(i.scale)});C.forEach((i)=>{V(i.scale)});for(let i in e.scales)V(i);let P=x[O],I=P.distr,L,K;if(P.ori==0)rt(p,cu),L=r,K=f;else rt(p,au),L=f,K=r;let j={};for(let i in x){let s=x[i];if(s.min!=null||s.max!=null)j[i]={min:s.min,max:s.max},s.min=s.max=null}let te=e.tzDate||((i)=>new Date(Oe(i/M))),G=e.fmtDate||po,Ze=M==1?fc(te):ac(te),we=Xr(te,Qr(M==1?sc:cc,G)),le=ts(te,es(pc,G)),ce=[],Q=l.legend=Me({},mc,e.legend),W=l.cursor=Me({},kc,{drag:{y:o==2}},e.cursor),Ce=Q.show,Be=W.show,Se=Q.markers;Q.idxs=ce,Se.width=ee(Se.width),Se.dash=ee(Se.dash),Se.stroke=ee(Se.stroke),Se.fill=ee(Se.fill);let fe,gt,et,be=[],Tt=[],Ot,ut=!1,It={};if(Q.live){let i=w[1]?w[1].values:null;ut=i!=null,Ot=ut?i(l,1,0):{_:0};for(let s in Ot)It[s]="--"}if(Ce)if(fe=kt("table",Su,p),et=kt("tbody",null,fe),Q.mount(l,fe),ut){gt=kt("thead",null,fe,et);let i=kt("tr",null,gt);kt("th",null,i);for(var Sn in Ot)kt("th",Hr,i).textContent=Sn}else rt(fe,xu),Q.live&&rt(fe,ku);let kn={show:!0},nl={show:!1};function Sl(i,s){if(s==0&&(ut||!Q.live||o==2))return Jn;let c=[],a=kt("tr",bu,et,et.childNodes[s]);if(rt(a,i.class),!i.show)rt(a,gn);let h=kt("th",null,a);if(Se.show){let T=dt(Tu,h);if(s>0){let D=Se.width(l,s);if(D)T.style.border=D+"px "+Se.dash(l,s)+" "+Se.stroke(l,s);T.style.background=Se.fill(l,s)}}let y=dt(Hr,h);if(i.label instanceof HTMLElement)y.appendChild(i.label);else y.textContent=i.label;if(s>0){if(!Se.show)y.style.color=i.width>0?Se.stroke(l,s):Se.fill(l,s);if($e("click",h,(T)=>{if(W._lock)return;on(T);let D=w.indexOf(i);if((T.ctrlKey||T.metaKey)!=Q.isolate){let N=w.some((H,R)=>R>0&&R!=D&&H.show);w.forEach((H,R)=>{R>0&&Dt(R,N?R==D?kn:nl:kn,!0,De.setSeries)})}else Dt(D,{show:!i.show},!0,De.setSeries)},!1),Pn)$e("mouseenter",h,(T)=>{if(W._lock)return;on(T),Dt(w.indexOf(i),Vn,!0,De.setSeries)},!1)}for(var S in Ot){let T=kt("td",Pu,a);T.textContent="--",c.push(T)}return[a,c]}let Xt=new Map;function $e(i,s,c,a=!0){let h=Xt.get(s)||{},y=W.bind[i](l,s,c,a);if(y)vn(i,s,h[i]=y),Xt.set(s,h)}function xn(i,s,c){let a=Xt.get(s)||{};for(let h in a)if(i==null||h==i)to(h,s,a[h]),delete a[h];if(i==null)Xt.delete(s)}let Nt=0,en=0,Z=0,F=0,he=0,Ae=0,bn=he,tn=Ae,Pt=Z,nn=F,tt=0,ct=0,Qe=0,vt=0;l.bbox={};let ri=!1,kl=!1,Tn=!1,ln=!1,xl=!1,at=!1;function si(i,s,c){if(c||(i!=l.width||s!=l.height))So(i,s);An(!1),Tn=!0,kl=!0,Ln()}function So(i,s){l.width=Nt=Z=i,l.height=en=F=s,he=Ae=0,of(),rf();let c=l.bbox;tt=c.left=dn(he*se,0.5),ct=c.top=dn(Ae*se,0.5),Qe=c.width=dn(Z*se,0.5),vt=c.height=dn(F*se,0.5)}let tf=3;function nf(){let i=!1,s=0;while(!i){s++;let c=df(s),a=mf(s);if(i=s==tf||c&&a,!i)So(l.width,l.height),kl=!0}}function lf({width:i,height:s}){si(i,s)}l.setSize=lf;function of(){let i=!1,s=!1,c=!1,a=!1;C.forEach((h,y)=>{if(h.show&&h._show){let{side:S,_size:T}=h,D=S%2,N=h.label!=null?h.labelSize:0,H=T+N;if(H>0)if(D)if(Z-=H,S==3)he+=H,a=!0;else c=!0;else if(F-=H,S==0)Ae+=H,i=!0;else s=!0}}),rn[0]=i,rn[1]=c,rn[2]=s,rn[3]=a,Z-=Gt[1]+Gt[3],he+=Gt[3],F-=Gt[2]+Gt[0],Ae+=Gt[0]}function rf(){let i=he+Z,s=Ae+F,c=he,a=Ae;function h(y,S){switch(y){case 1:return i+=S,i-S;case 2:return s+=S,s-S;case 3:return c-=S,c+S;case 0:return a-=S,a+S}}C.forEach((y,S)=>{if(y.show&&y._show){let T=y.side;if(y._pos=h(T,y._size),y.label!=null)y._lpos=h(T,y.labelSize)}})}if(W.dataIdx==null){let i=W.hover,s=i.skip=new Set(i.skip??[]);s.add(void 0);let c=i.prox=ee(i.prox),a=i.bias??=0;W.dataIdx=(h,y,S,T)=>{if(y==0)return S;let D=S,N=c(h,y,S,T)??_e,H=N>=0&&N<_e,R=P.ori==0?Z:F,J=W.left,re=t[0],ie=t[y];if(s.has(ie[S])){D=null;let X=null,B=null,z;if(a==0||a==-1){z=S;while(X==null&&z-- >0)if(!s.has(ie[z]))X=z}if(a==0||a==1){z=S;while(B==null&&z++<ie.length)if(!s.has(ie[z]))B=z}if(X!=null||B!=null)if(H){let ge=X==null?-1/0:L(re[X],P,R,0),Pe=B==null?1/0:L(re[B],P,R,0),ze=J-ge,ae=Pe-J;if(ze<=ae){if(ze<=N)D=X}else if(ae<=N)D=B}else D=B==null?X:X==null?B:S-X<=B-S?X:B}else if(H){if(Ne(J-L(re[S],P,R,0))>N)D=null}return D}}let on=(i)=>{W.event=i};W.idxs=ce,W._lock=!1;let je=W.points;je.show=ee(je.show),je.size=ee(je.size),je.stroke=ee(je.stroke),je.width=ee(je.width),je.fill=ee(je.fill);let Et=l.focus=Me({},e.focus||{alpha:0.3},W.focus),Pn=Et.prox>=0,En=Pn&&je.one,_t=[],Dn=[],Mn=[];function ko(i,s){let c=je.show(l,s);if(c instanceof HTMLElement)return rt(c,wu),rt(c,i.class),Lt(c,-10,-10,Z,F),k.insertBefore(c,_t[s]),c}function xo(i,s){if(o==1||s>0){let c=o==1&&x[i.scale].time,a=i.value;i.value=c?Yr(a)?ts(te,es(a,G)):a||le:a||Lc,i.label=i.label||(c?bc:xc)}if(En||s>0){i.width=i.width==null?1:i.width,i.paths=i.paths||$c||Fu,i.fillTo=ee(i.fillTo||Rc),i.pxAlign=+oe(i.pxAlign,E),i.pxRound=cs(i.pxAlign),i.stroke=ee(i.stroke||null),i.fill=ee(i.fill||null),i._stroke=i._fill=i._paths=i._focus=null;let c=Oc(Je(1,i.width),1),a=i.points=Me({},{size:c,width:Je(1,c*0.2),stroke:i.stroke,space:c*2,paths:qc,_stroke:null,_fill:null},i.points);a.show=ee(a.show),a.filter=ee(a.filter),a.fill=ee(a.fill),a.stroke=ee(a.stroke),a.paths=ee(a.paths),a.pxAlign=i.pxAlign}if(Ce){let c=Sl(i,s);be.splice(s,0,c[0]),Tt.splice(s,0,c[1]),Q.values.push(null)}if(Be){ce.splice(s,0,null);let c=null;if(En){if(s==0)c=ko(i,s)}else if(s>0)c=ko(i,s);_t.splice(s,0,c),Dn.splice(s,0,0),Mn.splice(s,0,0)}We("addSeries",s)}function sf(i,s){s=s==null?w.length:s,i=o==1?so(i,s,ls,fs):so(i,s,{},ss),w.splice(s,0,i),xo(w[s],s)}l.addSeries=sf;function ff(i){if(w.splice(i,1),Ce){Q.values.splice(i,1),Tt.splice(i,1);let s=be.splice(i,1)[0];xn(null,s.firstChild),s.remove()}if(Be)ce.splice(i,1),_t.splice(i,1)[0].remove(),Dn.splice(i,1),Mn.splice(i,1);We("delSeries",i)}l.delSeries=ff;let rn=[!1,!1,!1,!1];function uf(i,s){if(i._show=i.show,i.show){let c=i.side%2,a=x[i.scale];if(a==null)i.scale=c?w[1].scale:O,a=x[i.scale];let h=a.time;if(i.size=ee(i.size),i.space=ee(i.space),i.rotate=ee(i.rotate),Zt(i.incrs))i.incrs.forEach((S)=>{!Qt.has(S)&&Qt.set(S,xs(S))});i.incrs=ee(i.incrs||(a.distr==2?ic:h?M==1?rc:uc:mn)),i.splits=ee(i.splits||(h&&a.distr==1?Ze:a.distr==3?lo:a.distr==4?Ec:Pc)),i.stroke=ee(i.stroke),i.grid.stroke=ee(i.grid.stroke),i.ticks.stroke=ee(i.ticks.stroke),i.border.stroke=ee(i.border.stroke);let y=i.values;if(i.values=Zt(y)&&!Zt(y[0])?ee(y):h?Zt(y)?Xr(te,Qr(y,G)):Yr(y)?_c(te,y):y||we:y||Tc,i.filter=ee(i.filter||(a.distr>=3&&a.log==10?Cc:a.distr==3&&a.log==2?Ac:Ss)),i.font=hs(i.font),i.labelFont=hs(i.labelFont),i._size=i.size(l,null,s,0),i._space=i._rotate=i._incrs=i._found=i._splits=i._values=null,i._size>0)rn[s]=!0,i._el=dt(mu,v)}}function ll(i,s,c,a){let[h,y,S,T]=c,D=s%2,N=0;if(D==0&&(T||y))N=s==0&&!h||s==2&&!S?Oe(ns.size/3):0;if(D==1&&(h||S))N=s==1&&!y||s==3&&!T?Oe(os.size/2):0;return N}let bo=l.padding=(e.padding||[ll,ll,ll,ll]).map((i)=>ee(oe(i,ll))),Gt=l._padding=bo.map((i,s)=>i(l,s,rn,0)),Ie,He=null,Fe=null,bl=o==1?w[0].idxs:null,yt=null,il=!1;function To(i,s){if(t=i==null?[]:i,l.data=l._data=t,o==2){Ie=0;for(let c=1;c<w.length;c++)Ie+=t[c][0].length}else{if(t.length==0)l.data=l._data=t=[[]];yt=t[0],Ie=yt.length;let c=t;if(I==2){c=t.slice();let a=c[0]=Array(Ie);for(let h=0;h<Ie;h++)a[h]=h}l._data=t=c}if(An(!0),We("setData"),I==2)Tn=!0;if(s!==!1){let c=P;if(c.auto(l,il))fi();else Ut(O,c.min,c.max);ln=ln||W.left>=0,at=!0,Ln()}}l.setData=To;function fi(){il=!0;let i,s;if(o==1)if(Ie>0){if(He=bl[0]=0,Fe=bl[1]=Ie-1,i=t[0][He],s=t[0][Fe],I==2)i=He,s=Fe;else if(i==s)if(I==3)[i,s]=Xl(i,i,P.log,!1);else if(I==4)[i,s]=uo(i,i,P.log,!1);else if(P.time)s=i+Oe(86400/M);else[i,s]=Jl(i,s,co,!0)}else He=bl[0]=i=null,Fe=bl[1]=s=null;Ut(O,i,s)}let Tl,Cn,ui,ci,ai,_i,pi,hi,di,Xe;function Po(i,s,c,a,h,y){if(i??=Fr,c??=_o,a??="butt",h??=Fr,y??="round",i!=Tl)g.strokeStyle=Tl=i;if(h!=Cn)g.fillStyle=Cn=h;if(s!=ui)g.lineWidth=ui=s;if(y!=ai)g.lineJoin=ai=y;if(a!=_i)g.lineCap=_i=a;if(c!=ci)g.setLineDash(ci=c)}function Eo(i,s,c,a){if(s!=Cn)g.fillStyle=Cn=s;if(i!=pi)g.font=pi=i;if(c!=hi)g.textAlign=hi=c;if(a!=di)g.textBaseline=di=a}function mi(i,s,c,a,h=0){if(a.length>0&&i.auto(l,il)&&(s==null||s.min==null)){let y=oe(He,0),S=oe(Fe,a.length-1),T=c.min==null?Cu(a,y,S,h,i.distr==3):[c.min,c.max];i.min=bt(i.min,c.min=T[0]),i.max=Je(i.max,c.max=T[1])}}let Do={min:null,max:null};function cf(){for(let a in x){let h=x[a];if(j[a]==null&&(h.min==null||j[O]!=null&&h.auto(l,il)))j[a]=Do}for(let a in x){let h=x[a];if(j[a]==null&&h.from!=null&&j[h.from]!=null)j[a]=Do}if(j[O]!=null)An(!0);let i={};for(let a in j){let h=j[a];if(h!=null){let y=i[a]=Zn(x[a],Wu);if(h.min!=null)Me(y,h);else if(a!=O||o==2)if(Ie==0&&y.from==null){let S=y.range(l,null,null,a);y.min=S[0],y.max=S[1]}else y.min=_e,y.max=-_e}}if(Ie>0){w.forEach((a,h)=>{if(o==1){let y=a.scale,S=j[y];if(S==null)return;let T=i[y];if(h==0){let D=T.range(l,T.min,T.max,y);if(T.min=D[0],T.max=D[1],He=xt(T.min,t[0]),Fe=xt(T.max,t[0]),Fe-He>1){if(t[0][He]<T.min)He++;if(t[0][Fe]>T.max)Fe--}a.min=yt[He],a.max=yt[Fe]}else if(a.show&&a.auto)mi(T,S,a,t[h],a.sorted);a.idxs[0]=He,a.idxs[1]=Fe}else if(h>0){if(a.show&&a.auto){let[y,S]=a.facets,T=y.scale,D=S.scale,[N,H]=t[h],R=i[T],J=i[D];R!=null&&mi(R,j[T],y,N,y.sorted),J!=null&&mi(J,j[D],S,H,S.sorted),a.min=S.min,a.max=S.max}}});for(let a in i){let h=i[a],y=j[a];if(h.from==null&&(y==null||y.min==null)){let S=h.range(l,h.min==_e?null:h.min,h.max==-_e?null:h.max,a);h.min=S[0],h.max=S[1]}}}for(let a in i){let h=i[a];if(h.from!=null){let y=i[h.from];if(y.min==null)h.min=h.max=null;else{let S=h.range(l,y.min,y.max,a);h.min=S[0],h.max=S[1]}}}let s={},c=!1;for(let a in i){let h=i[a],y=x[a];if(y.min!=h.min||y.max!=h.max){y.min=h.min,y.max=h.max;let S=y.distr;y._min=S==3?Wt(y.min):S==4?Yi(y.min,y.asinh):S==100?y.fwd(y.min):y.min,y._max=S==3?Wt(y.max):S==4?Yi(y.max,y.asinh):S==100?y.fwd(y.max):y.max,s[a]=c=!0}}if(c){w.forEach((a,h)=>{if(o==2){if(h>0&&s.y)a._paths=null}else if(s[a.scale])a._paths=null});for(let a in s)Tn=!0,We("setScale",a);if(Be&&W.left>=0)ln=at=!0}for(let a in j)j[a]=null}function af(i){let s=no(He-1,0,Ie-1),c=no(Fe+1,0,Ie-1);while(i[s]==null&&s>0)s--;while(i[c]==null&&c<Ie-1)c++;return[s,c]}function _f(){if(Ie>0){let i=w.some((s)=>s._focus)&&Xe!=Et.alpha;if(i)g.globalAlpha=Xe=Et.alpha;if(w.forEach((s,c)=>{if(c>0&&s.show){if(Mo(c,!1),Mo(c,!0),s._paths==null){let a=Xe;if(Xe!=s.alpha)g.globalAlpha=Xe=s.alpha;let h=o==2?[0,t[c][0].length-1]:af(t[c]);if(s._paths=s.paths(l,c,h[0],h[1]),Xe!=a)g.globalAlpha=Xe=a}}}),w.forEach((s,c)=>{if(c>0&&s.show){let a=Xe;if(Xe!=s.alpha)g.globalAlpha=Xe=s.alpha;s._paths!=null&&Co(c,!1);{let h=s._paths!=null?s._paths.gaps:null,y=s.points.show(l,c,He,Fe,h),S=s.points.filter(l,c,y,h);if(y||S)s.points._paths=s.points.paths(l,c,He,Fe,S),Co(c,!0)}if(Xe!=a)g.globalAlpha=Xe=a;We("drawSeries",c)}}),i)g.globalAlpha=Xe=1}}function Mo(i,s){let c=s?w[i].points:w[i];c._stroke=c.stroke(l,i),c._fill=c.fill(l,i)}function Co(i,s){let c=s?w[i].points:w[i],{stroke:a,fill:h,clip:y,flags:S,_stroke:T=c._stroke,_fill:D=c._fill,_width:N=c.width}=c._paths;N=pe(N*se,3);let H=null,R=N%2/2;if(s&&D==null)D=N>0?"#fff":T;let J=c.pxAlign==1&&R>0;if(J&&g.translate(R,R),!s){let re=tt-N/2,ie=ct-N/2,X=Qe+N,B=vt+N;H=new Path2D,H.rect(re,ie,X,B)}if(s)gi(T,N,c.dash,c.cap,D,a,h,S,y);else pf(i,T,N,c.dash,c.cap,D,a,h,S,H,y);J&&g.translate(-R,-R)}function pf(i,s,c,a,h,y,S,T,D,N,H){let R=!1;if(D!=0&&q.forEach((J,re)=>{if(J.series[0]==i){let ie=w[J.series[1]],X=t[J.series[1]],B=(ie._paths||yl).band;if(Zt(B))B=J.dir==1?B[0]:B[1];let z,ge=null;if(ie.show&&B&&Lu(X,He,Fe))ge=J.fill(l,re)||y,z=ie._paths.clip;else B=null;gi(s,c,a,h,ge,S,T,D,N,H,z,B),R=!0}}),!R)gi(s,c,a,h,y,S,T,D,N,H)}let Ao=Qn|oo;function gi(i,s,c,a,h,y,S,T,D,N,H,R){if(Po(i,s,c,a,h),D||N||R)g.save(),D&&g.clip(D),N&&g.clip(N);if(R){if((T&Ao)==Ao)g.clip(R),H&&g.clip(H),El(h,S),Pl(i,y,s);else if(T&oo)El(h,S),g.clip(R),Pl(i,y,s);else if(T&Qn)g.save(),g.clip(R),H&&g.clip(H),El(h,S),g.restore(),Pl(i,y,s)}else El(h,S),Pl(i,y,s);if(D||N||R)g.restore()}function Pl(i,s,c){if(c>0)if(s instanceof Map)s.forEach((a,h)=>{g.strokeStyle=Tl=h,g.stroke(a)});else s!=null&&i&&g.stroke(s)}function El(i,s){if(s instanceof Map)s.forEach((c,a)=>{g.fillStyle=Cn=a,g.fill(c)});else s!=null&&i&&g.fill(s)}function hf(i,s,c,a){let h=C[i],y;if(a<=0)y=[0,0];else{let S=h._space=h.space(l,i,s,c,a),T=h._incrs=h.incrs(l,i,s,c,a,S);y=Xc(s,c,T,a,S)}return h._found=y}function vi(i,s,c,a,h,y,S,T,D,N){let H=S%2/2;E==1&&g.translate(H,H),Po(T,S,D,N,T),g.beginPath();let R,J,re,ie,X=h+(a==0||a==3?-y:y);if(c==0)J=h,ie=X;else R=h,re=X;for(let B=0;B<i.length;B++)if(s[B]!=null){if(c==0)R=re=i[B];else J=ie=i[B];g.moveTo(R,J),g.lineTo(re,ie)}g.stroke(),E==1&&g.translate(-H,-H)}function df(i){let s=!0;return C.forEach((c,a)=>{if(!c.show)return;let h=x[c.scale];if(h.min==null){if(c._show)s=!1,c._show=!1,An(!1);return}else if(!c._show)s=!1,c._show=!0,An(!1);let y=c.side,S=y%2,{min:T,max:D}=h,[N,H]=hf(a,T,D,S==0?Z:F);if(H==0)return;let R=h.distr==2,J=c._splits=c.splits(l,a,T,D,N,H,R),re=h.distr==2?J.map((z)=>yt[z]):J,ie=h.distr==2?yt[J[1]]-yt[J[0]]:N,X=c._values=c.values(l,c.filter(l,re,a,H,ie),a,H,ie);c._rotate=y==2?c.rotate(l,X,a,H):0;let B=c._size;if(c._size=mt(c.size(l,X,a,i)),B!=null&&c._size!=B)s=!1}),s}function mf(i){let s=!0;return bo.forEach((c,a)=>{let h=c(l,a,rn,i);if(h!=Gt[a])s=!1;Gt[a]=h}),s}function gf(){for(let i=0;i<C.length;i++){let s=C[i];if(!s.show||!s._show)continue;let c=s.side,a=c%2,h,y,S=s.stroke(l,i),T=c==0||c==3?-1:1,[D,N]=s._found;if(s.label!=null){let Ye=s.labelGap*T,it=Oe((s._lpos+Ye)*se);if(Eo(s.labelFont[0],S,"center",c==2?"top":"bottom"),g.save(),a==1)h=y=0,g.translate(it,Oe(ct+vt/2)),g.rotate((c==3?-Kl:Kl)/2);else h=Oe(tt+Qe/2),y=it;let un=ys(s.label)?s.label(l,i,D,N):s.label;g.fillText(un,h,y),g.restore()}if(N==0)continue;let H=x[s.scale],R=a==0?Qe:vt,J=a==0?tt:ct,re=s._splits,ie=H.distr==2?re.map((Ye)=>yt[Ye]):re,X=H.distr==2?yt[re[1]]-yt[re[0]]:D,{ticks:B,border:z}=s,ge=B.show?B.size:0,Pe=Oe(ge*se),ze=Oe((s.alignTo==2?s._size-ge-s.gap:s.gap)*se),ae=s._rotate*-Kl/180,Ee=b(s._pos*se),nt=(Pe+ze)*T,qe=Ee+nt;y=a==0?qe:0,h=a==1?qe:0;let pt=s.font[0],wt=s.align==1?"left":s.align==2?"right":ae>0?"left":ae<0?"right":a==0?"center":c==3?"right":"left",Ct=ae||a==1?"middle":c==2?"top":"bottom";Eo(pt,S,wt,Ct);let lt=s.font[1]*s.lineGap,ht=re.map((Ye)=>b(u(Ye,H,R,J))),St=s._values;for(let Ye=0;Ye<St.length;Ye++){let it=St[Ye];if(it!=null){if(a==0)h=ht[Ye];else y=ht[Ye];it=""+it;let un=it.indexOf(\`
\`)==-1?[it]:it.split(/\\n/gm);for(let Ke=0;Ke<un.length;Ke++){let Jo=un[Ke];if(ae)g.save(),g.translate(h,y+Ke*lt),g.rotate(ae),g.fillText(Jo,0,0),g.restore();else g.fillText(Jo,h,y+Ke*lt)}}}if(B.show)vi(ht,B.filter(l,ie,i,N,X),a,c,Ee,Pe,pe(B.width*se,3),B.stroke(l,i),B.dash,B.cap);let At=s.grid;if(At.show)vi(ht,At.filter(l,ie,i,N,X),a,a==0?2:1,a==0?ct:tt,a==0?vt:Qe,pe(At.width*se,3),At.stroke(l,i),At.dash,At.cap);if(z.show)vi([Ee],[1],a==0?1:0,a==0?1:2,a==1?ct:tt,a==1?vt:Qe,pe(z.width*se,3),z.stroke(l,i),z.dash,z.cap)}We("drawAxes")}function An(i){w.forEach((s,c)=>{if(c>0){if(s._paths=null,i)if(o==1)s.min=null,s.max=null;else s.facets.forEach((a)=>{a.min=null,a.max=null})}})}let Dl=!1,yi=!1,ol=[];function vf(){yi=!1;for(let i=0;i<ol.length;i++)We(...ol[i]);ol.length=0}function Ln(){if(!Dl)$u(Lo),Dl=!0}function yf(i,s=!1){if(Dl=!0,yi=s,i(l),Lo(),s&&ol.length>0)queueMicrotask(vf)}l.batch=yf;function Lo(){if(ri)cf(),ri=!1;if(Tn)nf(),Tn=!1;if(kl){if(ye(m,"left",he),ye(m,"top",Ae),ye(m,"width",Z),ye(m,"height",F),ye(k,"left",he),ye(k,"top",Ae),ye(k,"width",Z),ye(k,"height",F),ye(v,"width",Nt),ye(v,"height",en),d.width=Oe(Nt*se),d.height=Oe(en*se),C.forEach(({_el:i,_show:s,_size:c,_pos:a,side:h})=>{if(i!=null)if(s){let y=h===3||h===0?c:0,S=h%2==1;ye(i,S?"left":"top",a-y),ye(i,S?"width":"height",c),ye(i,S?"top":"left",S?Ae:he),ye(i,S?"height":"width",S?F:Z),eo(i,gn)}else rt(i,gn)}),Tl=Cn=ui=ai=_i=pi=hi=di=ci=null,Xe=1,fl(!0),he!=bn||Ae!=tn||Z!=Pt||F!=nn){An(!1);let i=Z/Pt,s=F/nn;if(Be&&!ln&&W.left>=0){W.left*=i,W.top*=s,On&&Lt(On,Oe(W.left),0,Z,F),Nn&&Lt(Nn,0,Oe(W.top),Z,F);for(let c=0;c<_t.length;c++){let a=_t[c];if(a!=null)Dn[c]*=i,Mn[c]*=s,Lt(a,mt(Dn[c]),mt(Mn[c]),Z,F)}}if(me.show&&!xl&&me.left>=0&&me.width>0){me.left*=i,me.width*=i,me.top*=s,me.height*=s;for(let c in Ti)ye(Rn,c,me[c])}bn=he,tn=Ae,Pt=Z,nn=F}We("setSize"),kl=!1}if(Nt>0&&en>0)g.clearRect(0,0,d.width,d.height),We("drawClear"),A.forEach((i)=>i()),We("draw");if(me.show&&xl)Ml(me),xl=!1;if(Be&&ln)fn(null,!0,!1),ln=!1;if(Q.show&&Q.live&&at)xi(),at=!1;if(!_)_=!0,l.status=1,We("ready");il=!1,Dl=!1}l.redraw=(i,s)=>{if(Tn=s||!1,i!==!1)Ut(O,P.min,P.max);else Ln()};function wi(i,s){let c=x[i];if(c.from==null){if(Ie==0){let a=c.range(l,s.min,s.max,i);s.min=a[0],s.max=a[1]}if(s.min>s.max){let a=s.min;s.min=s.max,s.max=a}if(Ie>1&&s.min!=null&&s.max!=null&&s.max-s.min<0.0000000000000001)return;if(i==O){if(c.distr==2&&Ie>0){if(s.min=xt(s.min,t[0]),s.max=xt(s.max,t[0]),s.min==s.max)s.max++}}j[i]=s,ri=!0,Ln()}}l.setScale=wi;let Si,ki,On,Nn,Oo,No,Hn,Fn,Ho,Fo,de,ke,jt=!1,Ge=W.drag,{x:Re,y:Ve}=Ge;if(Be){if(W.x)Si=dt(vu,k);if(W.y)ki=dt(yu,k);if(P.ori==0)On=Si,Nn=ki;else On=ki,Nn=Si;de=W.left,ke=W.top}let me=l.select=Me({show:!0,over:!0,left:0,width:0,top:0,height:0},e.select),Rn=me.show?dt(gu,me.over?k:m):null;function Ml(i,s){if(me.show){for(let c in i)if(me[c]=i[c],c in Ti)ye(Rn,c,i[c]);s!==!1&&We("setSelect")}}l.setSelect=Ml;function wf(i){if(w[i].show)Ce&&eo(be[i],gn);else if(Ce&&rt(be[i],gn),Be){let c=En?_t[0]:_t[i];c!=null&&Lt(c,-10,-10,Z,F)}}function Ut(i,s,c){wi(i,{min:s,max:c})}function Dt(i,s,c,a){if(s.focus!=null)Tf(i);if(s.show!=null)w.forEach((h,y)=>{if(y>0&&(i==y||i==null)){if(h.show=s.show,wf(y),o==2)Ut(h.facets[0].scale,null,null),Ut(h.facets[1].scale,null,null);else Ut(h.scale,null,null);Ln()}});c!==!1&&We("setSeries",i,s),a&&ul("setSeries",l,i,s)}l.setSeries=Dt;function Sf(i,s){Me(q[i],s)}function kf(i,s){i.fill=ee(i.fill||null),i.dir=oe(i.dir,-1),s=s==null?q.length:s,q.splice(s,0,i)}function xf(i){if(i==null)q.length=0;else q.splice(i,1)}l.addBand=kf,l.setBand=Sf,l.delBand=xf;function bf(i,s){if(w[i].alpha=s,Be&&_t[i]!=null)_t[i].style.opacity=s;if(Ce&&be[i])be[i].style.opacity=s}let Ht,Bt,sn,Vn={focus:!0};function Tf(i){if(i!=sn){let s=i==null,c=Et.alpha!=1;w.forEach((a,h)=>{if(o==1||h>0){let y=s||h==0||h==i;a._focus=s?null:y,c&&bf(h,y?1:Et.alpha)}}),sn=i,c&&Ln()}}if(Ce&&Pn)$e("mouseleave",fe,(i)=>{if(W._lock)return;if(on(i),sn!=null)Dt(null,Vn,!0,De.setSeries)});function Mt(i,s,c){let a=x[s];if(c)i=i/se-(a.ori==1?Ae:he);let h=Z;if(a.ori==1)h=F,i=h-i;if(a.dir==-1)i=h-i;let{_min:y,_max:S}=a,T=i/h,D=y+(S-y)*T,N=a.distr;return N==3?Kn(10,D):N==4?Nu(D,a.asinh):N==100?a.bwd(D):D}function Pf(i,s){let c=Mt(i,O,s);return xt(c,t[0],He,Fe)}l.valToIdx=(i)=>xt(i,t[0]),l.posToIdx=Pf,l.posToVal=Mt,l.valToPos=(i,s,c)=>x[s].ori==0?r(i,x[s],c?Qe:Z,c?tt:0):f(i,x[s],c?vt:F,c?ct:0),l.setCursor=(i,s,c)=>{de=i.left,ke=i.top,fn(null,s,c)};function Ro(i,s){ye(Rn,"left",me.left=i),ye(Rn,"width",me.width=s)}function Vo(i,s){ye(Rn,"top",me.top=i),ye(Rn,"height",me.height=s)}let rl=P.ori==0?Ro:Vo,sl=P.ori==1?Ro:Vo;function Ef(){if(Ce&&Q.live)for(let i=o==2?1:0;i<w.length;i++){if(i==0&&ut)continue;let s=Q.values[i],c=0;for(let a in s)Tt[i][c++].firstChild.nodeValue=s[a]}}function xi(i,s){if(i!=null){if(i.idxs)i.idxs.forEach((c,a)=>{ce[a]=c});else if(!Vu(i.idx))ce.fill(i.idx);Q.idx=ce[0]}if(Ce&&Q.live){for(let c=0;c<w.length;c++)if(c>0||o==1&&!ut)Df(c,ce[c]);Ef()}at=!1,s!==!1&&We("setLegend")}l.setLegend=xi;function Df(i,s){let c=w[i],a=i==0&&I==2?yt:t[i],h;if(ut)h=c.values(l,i,s)??It;else h=c.value(l,s==null?null:a[s],i,s),h=h==null?It:{_:h};Q.values[i]=h}function fn(i,s,c){if(Ho=de,Fo=ke,[de,ke]=W.move(l,de,ke),W.left=de,W.top=ke,Be)On&&Lt(On,Oe(de),0,Z,F),Nn&&Lt(Nn,0,Oe(ke),Z,F);let a,h=He>Fe;Ht=_e,Bt=null;let y=P.ori==0?Z:F,S=P.ori==1?Z:F;if(de<0||Ie==0||h){a=W.idx=null;for(let T=0;T<w.length;T++){let D=_t[T];D!=null&&Lt(D,-10,-10,Z,F)}if(Pn)Dt(null,Vn,!0,i==null&&De.setSeries);if(Q.live)ce.fill(a),at=!0}else{let T,D,N;if(o==1)T=P.ori==0?de:ke,D=Mt(T,O),a=W.idx=xt(D,t[0],He,Fe),N=L(t[0][a],P,y,0);let H=-10,R=-10,J=0,re=0,ie=!0,X="",B="";for(let z=o==2?1:0;z<w.length;z++){let ge=w[z],Pe=ce[z],ze=Pe==null?null:o==1?t[z][Pe]:t[z][1][Pe],ae=W.dataIdx(l,z,a,D),Ee=ae==null?null:o==1?t[z][ae]:t[z][1][ae];if(at=at||Ee!=ze||ae!=Pe,ce[z]=ae,z>0&&ge.show){let nt=ae==null?-10:ae==a?N:L(o==1?t[0][ae]:t[z][0][ae],P,y,0),qe=Ee==null?-10:K(Ee,o==1?x[ge.scale]:x[ge.facets[1].scale],S,0);if(Pn&&Ee!=null){let pt=P.ori==1?de:ke,wt=Ne(Et.dist(l,z,ae,qe,pt));if(wt<Ht){let Ct=Et.bias;if(Ct!=0){let lt=Mt(pt,ge.scale),ht=Ee>=0?1:-1,St=lt>=0?1:-1;if(St==ht&&(St==1?Ct==1?Ee>=lt:Ee<=lt:Ct==1?Ee<=lt:Ee>=lt))Ht=wt,Bt=z}else Ht=wt,Bt=z}}if(at||En){let pt,wt;if(P.ori==0)pt=nt,wt=qe;else pt=qe,wt=nt;let Ct,lt,ht,St,At,Ye,it=!0,un=je.bbox;if(un!=null){it=!1;let Ke=un(l,z);ht=Ke.left,St=Ke.top,Ct=Ke.width,lt=Ke.height}else ht=pt,St=wt,Ct=lt=je.size(l,z);if(Ye=je.fill(l,z),At=je.stroke(l,z),En){if(z==Bt&&Ht<=Et.prox)H=ht,R=St,J=Ct,re=lt,ie=it,X=Ye,B=At}else{let Ke=_t[z];if(Ke!=null)Dn[z]=ht,Mn[z]=St,Ir(Ke,Ct,lt,it),Wr(Ke,Ye,At),Lt(Ke,mt(ht),mt(St),Z,F)}}}}if(En){let z=Et.prox,ge=sn==null?Ht<=z:Ht>z||Bt!=sn;if(at||ge){let Pe=_t[0];if(Pe!=null)Dn[0]=H,Mn[0]=R,Ir(Pe,J,re,ie),Wr(Pe,X,B),Lt(Pe,mt(H),mt(R),Z,F)}}}if(me.show&&jt)if(i!=null){let[T,D]=De.scales,[N,H]=De.match,[R,J]=i.cursor.sync.scales,re=i.cursor.drag;if(Re=re._x,Ve=re._y,Re||Ve){let{left:ie,top:X,width:B,height:z}=i.select,ge=i.scales[R].ori,Pe=i.posToVal,ze,ae,Ee,nt,qe,pt=T!=null&&N(T,R),wt=D!=null&&H(D,J);if(pt&&Re){if(ge==0)ze=ie,ae=B;else ze=X,ae=z;Ee=x[T],nt=L(Pe(ze,R),Ee,y,0),qe=L(Pe(ze+ae,R),Ee,y,0),rl(bt(nt,qe),Ne(qe-nt))}else rl(0,y);if(wt&&Ve){if(ge==1)ze=ie,ae=B;else ze=X,ae=z;Ee=x[D],nt=K(Pe(ze,J),Ee,S,0),qe=K(Pe(ze+ae,J),Ee,S,0),sl(bt(nt,qe),Ne(qe-nt))}else sl(0,S)}else Pi()}else{let T=Ne(Ho-Oo),D=Ne(Fo-No);if(P.ori==1){let J=T;T=D,D=J}Re=Ge.x&&T>=Ge.dist,Ve=Ge.y&&D>=Ge.dist;let N=Ge.uni;if(N!=null){if(Re&&Ve){if(Re=T>=N,Ve=D>=N,!Re&&!Ve)if(D>T)Ve=!0;else Re=!0}}else if(Ge.x&&Ge.y&&(Re||Ve))Re=Ve=!0;let H,R;if(Re){if(P.ori==0)H=Hn,R=de;else H=Fn,R=ke;if(rl(bt(H,R),Ne(R-H)),!Ve)sl(0,S)}if(Ve){if(P.ori==1)H=Hn,R=de;else H=Fn,R=ke;if(sl(bt(H,R),Ne(R-H)),!Re)rl(0,y)}if(!Re&&!Ve)rl(0,0),sl(0,0)}if(Ge._x=Re,Ge._y=Ve,i==null){if(c){if(Ko!=null){let[T,D]=De.scales;De.values[0]=T!=null?Mt(P.ori==0?de:ke,T):null,De.values[1]=D!=null?Mt(P.ori==1?de:ke,D):null}ul("mousemove",l,de,ke,Z,F,a)}if(Pn){let T=c&&De.setSeries,D=Et.prox;if(sn==null){if(Ht<=D)Dt(Bt,Vn,!0,T)}else if(Ht>D)Dt(null,Vn,!0,T);else if(Bt!=sn)Dt(Bt,Vn,!0,T)}}if(at)Q.idx=a,xi();s!==!1&&We("setCursor")}let $t=null;Object.defineProperty(l,"rect",{get(){if($t==null)fl(!1);return $t}});function fl(i=!1){if(i)$t=null;else $t=k.getBoundingClientRect(),We("syncRect",$t)}function Wo(i,s,c,a,h,y,S){if(W._lock)return;if(jt&&i!=null&&i.movementX==0&&i.movementY==0)return;if(bi(i,s,c,a,h,y,S,!1,i!=null),i!=null)fn(null,!0,!0);else fn(s,!0,!1)}function bi(i,s,c,a,h,y,S,T,D){if($t==null)fl(!1);if(on(i),i!=null)c=i.clientX-$t.left,a=i.clientY-$t.top;else{if(c<0||a<0){de=-10,ke=-10;return}let[N,H]=De.scales,R=s.cursor.sync,[J,re]=R.values,[ie,X]=R.scales,[B,z]=De.match,ge=s.axes[0].side%2==1,Pe=P.ori==0?Z:F,ze=P.ori==1?Z:F,ae=ge?y:h,Ee=ge?h:y,nt=ge?a:c,qe=ge?c:a;if(ie!=null)c=B(N,ie)?u(J,x[N],Pe,0):-10;else c=Pe*(nt/ae);if(X!=null)a=z(H,X)?u(re,x[H],ze,0):-10;else a=ze*(qe/Ee);if(P.ori==1){let pt=c;c=a,a=pt}}if(D&&(s==null||s.cursor.event.type=="mousemove")){if(c<=1||c>=Z-1)c=dn(c,Z);if(a<=1||a>=F-1)a=dn(a,F)}if(T)Oo=c,No=a,[Hn,Fn]=W.move(l,c,a);else de=c,ke=a}let Ti={width:0,height:0,left:0,top:0};function Pi(){Ml(Ti,!1)}let zo,Io,Go,jo;function Uo(i,s,c,a,h,y,S){if(jt=!0,Re=Ve=Ge._x=Ge._y=!1,bi(i,s,c,a,h,y,S,!0,!1),i!=null)$e("mouseup",Qi,Bo,!1),ul("mousedown",l,Hn,Fn,Z,F,null);let{left:T,top:D,width:N,height:H}=me;zo=T,Io=D,Go=N,jo=H}function Bo(i,s,c,a,h,y,S){jt=Ge._x=Ge._y=!1,bi(i,s,c,a,h,y,S,!1,!0);let{left:T,top:D,width:N,height:H}=me,R=N>0||H>0,J=zo!=T||Io!=D||Go!=N||jo!=H;if(R&&J&&Ml(me),Ge.setScale&&R&&J){let re=T,ie=N,X=D,B=H;if(P.ori==1)re=D,ie=H,X=T,B=N;if(Re)Ut(O,Mt(re,O),Mt(re+ie,O));if(Ve)for(let z in x){let ge=x[z];if(z!=O&&ge.from==null&&ge.min!=_e)Ut(z,Mt(X+B,z),Mt(X,z))}Pi()}else if(W.lock)W._lock=!W._lock,fn(s,!0,i!=null);if(i!=null)xn("mouseup",Qi),ul("mouseup",l,de,ke,Z,F,null)}function Mf(i,s,c,a,h,y,S){if(W._lock)return;on(i);let T=jt;if(jt){let D=!0,N=!0,H=10,R,J;if(P.ori==0)R=Re,J=Ve;else R=Ve,J=Re;if(R&&J)D=de<=H||de>=Z-H,N=ke<=H||ke>=F-H;if(R&&D)de=de<Hn?0:Z;if(J&&N)ke=ke<Fn?0:F;fn(null,!0,!0),jt=!1}if(de=-10,ke=-10,ce.fill(null),fn(null,!0,!0),T)jt=T}function $o(i,s,c,a,h,y,S){if(W._lock)return;if(on(i),fi(),Pi(),i!=null)ul("dblclick",l,de,ke,Z,F,null)}function qo(){C.forEach(ea),si(l.width,l.height,!0)}vn("dppxchange",Yn,qo);let Wn={};if(Wn.mousedown=Uo,Wn.mousemove=Wo,Wn.mouseup=Bo,Wn.dblclick=$o,Wn.setSeries=(i,s,c,a)=>{let h=De.match[2];c=h(l,s,c),c!=-1&&Dt(c,a,!0,!1)},Be)$e("mousedown",k,Uo),$e("mousemove",k,Wo),$e("mouseenter",k,(i)=>{on(i),fl(!1)}),$e("mouseleave",k,Mf),$e("dblclick",k,$o),ro.add(l),l.syncRect=fl;let Cl=l.hooks=e.hooks||{};function We(i,s,c){if(yi)ol.push([i,s,c]);else if(i in Cl)Cl[i].forEach((a)=>{a.call(null,l,s,c)})}(e.plugins||[]).forEach((i)=>{for(let s in i.hooks)Cl[s]=(Cl[s]||[]).concat(i.hooks[s])});let Yo=(i,s,c)=>c,De=Me({key:null,setSeries:!1,filters:{pub:$r,sub:$r},scales:[O,w[1]?w[1].scale:null],match:[qr,qr,Yo],values:[null,null]},W.sync);if(De.match.length==2)De.match.push(Yo);W.sync=De;let Ko=De.key,Ei=js(Ko);function ul(i,s,c,a,h,y,S){if(De.filters.pub(i,s,c,a,h,y,S))Ei.pub(i,s,c,a,h,y,S)}Ei.sub(l);function Cf(i,s,c,a,h,y,S){if(De.filters.sub(i,s,c,a,h,y,S))Wn[i](null,s,c,a,h,y,S)}l.pub=Cf;function Af(){Ei.unsub(l),ro.delete(l),Xt.clear(),to("dppxchange",Yn,qo),p.remove(),fe?.remove(),We("destroy")}l.destroy=Af;function Di(){if(We("init",e,t),To(t||e.data,!1),j[O])wi(O,j[O]);else fi();xl=me.show&&(me.width>0||me.height>0),ln=at=!0,si(e.width,e.height)}if(w.forEach(xo),C.forEach(uf),n)if(n instanceof HTMLElement)n.appendChild(p),Di();else n(l,Di);else Di();return l}Ue.assign=Me;Ue.fmtNum=ao;Ue.rangeNum=Jl;Ue.rangeLog=Xl;Ue.rangeAsinh=uo;Ue.orient=wn;Ue.pxRatio=se;Ue.join=Bu;Ue.fmtDate=po,Ue.tzDate=nc;Ue.sync=js;{Ue.addGap=Vc,Ue.clipGaps=ni;let e=Ue.paths={points:Ks};e.linear=Zs,e.stepped=Ic,e.bars=Gc,e.spline=Uc}export{zn as Component,Ft as Fragment,Le as Signal,$i as action,Gn as batch,ta as cloneElement,pl as computed,ia as createContext,nr as createElement,Zf as createModel,oa as createPortal,na as createRef,Ue as default,Or as diffLines,Jt as effect,nr as h,la as hydrate,Li as isValidElement,Nr as jsx,Nr as jsxs,ne as options,zf as render,jl as signal,Hf as toChildArray,jn as untracked,ua as useCallback,ya as useComputed,ca as useContext,aa as useDebugValue,Ii as useEffect,_a as useErrorBoundary,pa as useId,fa as useImperativeHandle,Uf as useLayoutEffect,pn as useMemo,Sa as useModel,jf as useReducer,Gi as useRef,eu as useSignal,wa as useSignalEffect,Gf as useState};
`,
  "app.js": `import {
  Fragment,
  batch,
  batch as batch2,
  computed,
  default as uPlot,
  diffLines,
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
var route = signal(parseRoute(globalThis.location?.hash ?? ""));
var visits = signal(0);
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

function PageHead({ title, lead, crumb, children }) {
  const heading = useRef(null);
  useEffect(() => {
    document.title = \`\${visible(title)} · Sluice\`;
    const active = document.activeElement;
    if (visits.peek() === 0 || active?.closest("nav"))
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
            children: visible(title)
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
  const shown = typeof children === "string" ? visibleLines(children) : children;
  return /* @__PURE__ */ jsx("div", {
    class: \`note \${tone}\`,
    role: tone === "bad" ? "alert" : undefined,
    children: shown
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
function Loaded({ of: { answer, problem }, children }) {
  return /* @__PURE__ */ jsxs(Fragment, {
    children: [
      problem !== null && /* @__PURE__ */ jsx(Note, {
        tone: "bad",
        children: problem
      }),
      answer !== null ? children(answer) : problem === null && /* @__PURE__ */ jsx("p", {
        class: "quiet",
        children: "Loading"
      })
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
function GroupLink({ id }) {
  return /* @__PURE__ */ jsx("a", {
    href: hrefOf(["groups", id]),
    children: visible(id)
  });
}

var drawings = {
  overview: "M3 12h4l3-7 4 14 3-7h4",
  brokers: "M4 4h16v6H4zM4 14h16v6H4zM8 7h.01M8 17h.01",
  topics: "M4 6h16M4 12h16M4 18h10",
  groups: "M9 11a3.5 3.5 0 1 0 0-7 3.5 3.5 0 0 0 0 7zM2.5 20c.6-4 3-6 6.5-6s5.900 2 6.500 6M16 4.500a3.500 3.500 0 0 1 0 6.300M18.500 14.800c1.700.9 2.700 2.600 3 5.200",
  schemas: "M8 4C5 4 7 11 4 12c3 1 1 8 4 8M16 4c3 0 1 7 4 8-3 1-1 8-4 8",
  access: "M5 11h14v9H5zM8 11V8a4 4 0 0 1 8 0v3",
  programs: "M7 4l13 8-13 8z",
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
      throw new TypeError("this runtime does not support JSON.rawJSON");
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
var NEEDS_PRINTING = new TypeError("raw JSON must be written with printExact");
function plainNumber(value) {
  return value instanceof WrittenNumber ? Number(value.text) : value;
}
function isFields(value) {
  return typeof value === "object" && value !== null && !Array.isArray(value) && !(value instanceof WrittenNumber);
}
function longOf(value) {
  if (Number.isSafeInteger(value))
    return value;
  if (typeof value === "number")
    return parseLong(String(value));
  if (!(value instanceof WrittenNumber))
    return null;
  const { whole, hasFraction } = splitNumber(value.text);
  return hasFraction ? null : parseLong(whole);
}
function splitNumber(text) {
  const [, sign, before = "", after = "", exponent = 0] = /(-?)(\\d+)\\.?(\\d*)(?:e(.+))?/i.exec(text) ?? [];
  const digits = (before + after).replace(/^0+/, "");
  const point = digits === "" ? 0 : Math.max(0, digits.length - after.length + Number(exponent));
  const length = Math.min(point, 40);
  const whole = sign + (digits.slice(0, length).padEnd(length, "0") || "0");
  return { whole, hasFraction: /[1-9]/.test(digits.slice(point)) };
}
var MAX_NESTING = 512;
function parseExact(text) {
  checkNesting(text);
  return parseDigits(text);
}
function checkNesting(text) {
  if (text.length > MAX_NESTING && isTooDeep(text)) {
    throw new SyntaxError(\`the JSON text is nested deeper than \${MAX_NESTING} levels\`);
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
      throw new ApiError("The response is not JSON.", response.status);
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
    throw new ApiError("The server of this page does not respond. Is it running?", 0);
  }
}
function refusal(answer, response) {
  if (answer !== null && typeof answer === "object") {
    const { title, detail, message } = answer;
    const words = [detail, message, title].filter((one) => typeof one === "string" && one !== "");
    if (words.length > 0)
      return String(words[0]);
  }
  return \`The server responded with \${response.status} \${response.statusText}.\`;
}

function totalLag(lags) {
  const known = lags.filter((lag) => lag !== null);
  return known.length === 0 ? null : known.reduce((sum, lag) => sum + lag, 0);
}
function isLagComplete(lags) {
  return lags !== undefined && !lags.includes(null);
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
    const sample = gaugesOf(pulse);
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
function gaugesOf({ local, quorum, groups }) {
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
  for (const { groupId, lags } of groups ?? []) {
    put(\`lag:\${groupId}\`, isLagComplete(lags) ? totalLag(lags) : null);
  }
  return sample;
}

var connection = signal2("connecting");
var problem = signal2(null);
var session = signal2({ demo: false });
var hasRegistry = signal2(false);
var layout = signal2(null);
var pulse = signal2(null);
var groups = signal2(null);
var storage = signal2(null);
var GAP_MS = 3500;
var transactions = signal2([]);
var history = new History({ gapMs: GAP_MS });
var beat = signal2(0);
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
  stream.addEventListener("problem", (event) => {
    clearTimeout(silence);
    problem.value = JSON.parse(event.data).detail;
    connection.value = "lost";
  });
  stream.onerror = giveUp;
}
function takePulse(next) {
  failures = 0;
  batch(() => {
    connection.value = "live";
    problem.value = null;
    if (next.groups !== null) {
      groups.value = next.groups.map((one) => ({ ...one, ends: one.ends ?? [], lags: one.lags ?? [] }));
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
    if (!response.ok)
      return;
    session.value = await response.json();
    hasRegistry.value = session.value.remote?.hasRegistry ?? true;
  } catch {}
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


var PROGRAMS_TOPIC = "__sluice_streams";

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
function lagText({ lag, isLagComplete }, format = count) {
  return isLagComplete || lag === null ? format(lag) : \`at least \${format(lag)}\`;
}

var topicViews = computed(() => topicsOf(layout.value, pulse.value, storage.value));
var brokerViews = computed(() => brokersOf(layout.value, pulse.value, storage.value));
var groupViews = computed(() => groupsOf(groups.value));
var topicShapes = computed(() => topicsOf(layout.value, null, null));
var partitionShapes = computed(() => topicShapes.value.flatMap(({ partitions }) => partitions));
var runsPrograms = computed(() => layout.value?.topics.some(({ name }) => name === PROGRAMS_TOPIC) === true);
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
function groupsOf(known) {
  return (known ?? []).map((group) => ({
    ...group,
    lag: totalLag(group.lags) ?? 0,
    isLagComplete: isLagComplete(group.lags),
    topics: [...new Set(group.committed.map(({ topic }) => topic))].sort()
  }));
}
function withInternal(one, things) {
  const internal = things.filter(({ isInternal }) => isInternal).length;
  return \`\${plural(things.length - internal, one)}\${internal === 0 ? "" : \` and \${count(internal)} internal\`}\`;
}
var isStale = computed(() => connection.value === "lost" || hasNoController.value);
var hasNoController = computed(() => pulse.value?.quorum === null && !pulse.value.isQuorumHidden);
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
  if (hasNoController.value) {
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
  { path: "schemas", label: "Schemas", icon: "schemas", isShown: () => hasRegistry.value },
  { path: "programs", label: "Programs", icon: "programs", isShown: () => runsPrograms.value },
  { path: "access", label: "Access", icon: "access" },
  { path: "flow", label: "Flow", icon: "flow" },
  { path: "quorum", label: "Quorum", icon: "quorum", isShown: () => pulse.value?.isQuorumHidden !== true },
  { path: "manual", label: "Manual", icon: "manual" },
  { path: "laboratory", label: "Lab", icon: "laboratory", isShown: () => session.value.demo }
];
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
  const shown = places.filter(({ isShown }) => isShown?.() ?? true);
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
    children: connection.value === "lost" ? \`No broker responds\${problem.value === null ? "" : \` (\${problem.value})\`}. The page shows the last known state, and keeps retrying.\` : "The cluster has no active controller. The page shows the last known brokers and leaders."
  });
}
function RemoteBar() {
  const { remote } = session.value;
  if (remote === undefined)
    return null;
  return /* @__PURE__ */ jsxs("div", {
    class: "remote row small",
    children: [
      /* @__PURE__ */ jsx("nav", {
        class: "row",
        "aria-label": "Clusters",
        children: remote.clusters.map(({ name, href }) => /* @__PURE__ */ jsx("a", {
          class: "button compact",
          href,
          "aria-current": name === remote.cluster ? "true" : undefined,
          children: name
        }, name))
      }),
      remote.isReadOnly && /* @__PURE__ */ jsx(Chip, {
        children: "Read-only"
      }),
      remote.user !== null && /* @__PURE__ */ jsxs("button", {
        type: "button",
        class: "button compact",
        onClick: () => void fetch("logout", { method: "POST" }).finally(() => location.reload()),
        children: [
          "Log out ",
          visible(remote.user)
        ]
      })
    ]
  });
}
function Frame({ children }) {
  return /* @__PURE__ */ jsxs("div", {
    class: \`frame \${session.value.remote?.isReadOnly ? "read-only" : ""}\`,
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
      /* @__PURE__ */ jsxs("aside", {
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
                children: layout.value && \`Sluice \${layout.value.software}\${layout.value.nodeId < 0 ? "" : \`, by broker \${layout.value.nodeId}\`}\`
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
          /* @__PURE__ */ jsx(RemoteBar, {}),
          /* @__PURE__ */ jsx(StaleNote, {}),
          children
        ]
      })
    ]
  });
}



function messageOf(error) {
  return error instanceof Error ? error.message : String(error);
}

function Field({ id, label, hint, class: look = "", children }) {
  return /* @__PURE__ */ jsxs("div", {
    class: \`field \${look}\`,
    children: [
      /* @__PURE__ */ jsx("label", {
        for: id,
        children: visible(label)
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
        children: visible(text)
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

function FormDialog({ title, action, danger, ready = true, wide, closing = "Cancel", onSubmit, onClose, children }) {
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
    event.stopPropagation();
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
          children: visible(title)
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
              children: closing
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
function DialogButton({ label, name, look = "", hasPreview = false, children }) {
  const isOpen = useSignal(false);
  return /* @__PURE__ */ jsxs(Fragment, {
    children: [
      /* @__PURE__ */ jsx("button", {
        type: "button",
        class: \`button \${hasPreview ? "" : "changes"} \${look}\`,
        "aria-label": name,
        onClick: () => isOpen.value = true,
        children: label
      }),
      isOpen.value && children(() => isOpen.value = false)
    ]
  });
}
function ConfirmButton({ label, name, look = "compact danger", run, children }) {
  return /* @__PURE__ */ jsx(DialogButton, {
    label,
    name,
    look,
    children: (close) => /* @__PURE__ */ jsx(FormDialog, {
      title: name,
      action: label,
      danger: true,
      onSubmit: run,
      onClose: close,
      children: /* @__PURE__ */ jsx("p", {
        children
      })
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
var shown = (cell) => typeof cell === "string" ? visible(cell) : cell;
function ColumnTable({ label, class: look, rows, keyOf, columns, heads = headsOf(columns) }) {
  return /* @__PURE__ */ jsx(Table, {
    label,
    class: look,
    heads,
    children: rows.map((row) => /* @__PURE__ */ jsx("tr", {
      children: columns.map(({ head, class: look, cell }) => /* @__PURE__ */ jsx("td", {
        class: look,
        children: shown(cell(row))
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
  const cells = columns.map(({ value, cell = value, ...column }) => ({ ...column, cell }));
  return /* @__PURE__ */ jsx(ColumnTable, {
    ...others,
    rows: sorted.slice(0, most),
    columns: cells,
    heads
  });
}
function compare(a, b) {
  return a < b ? -1 : a > b ? 1 : 0;
}

var SETTLE_MS = 700;
function useAnswer(address, { everyMs, after } = {}) {
  const last = useSignal(null);
  const asked = useSignal(0);
  useEffect(() => {
    if (address === null)
      return;
    const stop = new AbortController;
    const ask = async () => {
      try {
        const answer = await request("GET", address, undefined, stop.signal);
        if (!stop.signal.aborted)
          last.value = { address, answer, problem: null };
      } catch (error) {
        const answer = last.value?.address === address ? last.value.answer : null;
        if (!stop.signal.aborted)
          last.value = { address, answer, problem: messageOf(error) };
      }
    };
    ask();
    const timer = everyMs === undefined ? undefined : setInterval(ask, everyMs);
    return () => {
      stop.abort();
      clearInterval(timer);
    };
  }, [address, everyMs, after, asked.value]);
  const { answer = null, problem = null } = last.value?.address === address ? last.value : {};
  const askAgain = () => {
    asked.value++;
    setTimeout(() => asked.value++, SETTLE_MS);
  };
  return { answer, problem, askAgain };
}

var MAX_ROWS = 500;
var RESOURCE_HINT = "topic:orders, group:billing-*, transaction:pay-1 or cluster";
var QUOTAS = [
  "producer_byte_rate",
  "consumer_byte_rate",
  "request_percentage",
  "controller_mutation_rate",
  "connection_creation_rate"
];
var filled = (fields) => Object.fromEntries(Object.entries(fields).filter(([, text]) => text));
function Listing({ label, rows, columns, find = "" }) {
  const shown = rows.filter((row) => Object.values(row).some((field) => String(field).toLowerCase().includes(find.toLowerCase())));
  return /* @__PURE__ */ jsxs(Panel, {
    flush: true,
    children: [
      shown.length === 0 ? /* @__PURE__ */ jsx(Empty, {
        title: \`No \${label.toLowerCase().replace("acls", "ACLs")}\`
      }) : /* @__PURE__ */ jsx(ColumnTable, {
        label,
        rows: shown.slice(0, MAX_ROWS),
        keyOf: (row) => JSON.stringify(row),
        columns
      }),
      shown.length > MAX_ROWS && /* @__PURE__ */ jsxs("p", {
        class: "quiet more",
        children: [
          "The first ",
          MAX_ROWS,
          " of ",
          shown.length,
          " are shown."
        ]
      })
    ]
  });
}
var verdict = (isAllowed) => /* @__PURE__ */ jsx(Chip, {
  tone: isAllowed ? "good" : "bad",
  children: isAllowed ? "allow" : "deny"
});
var userLink = (user) => /* @__PURE__ */ jsx("a", {
  href: hrefOf(["access", "check"], { user }),
  children: visible(user)
});
function PasswordDialog({ user, onDone, onClose }) {
  const [name, password] = [useSignal(user ?? ""), useSignal("")];
  const save = () => request(user === undefined ? "POST" : "PATCH", path("users", name.value), { password: password.value }).then(onDone);
  return /* @__PURE__ */ jsxs(FormDialog, {
    title: user === undefined ? "Create a user" : "Change the password",
    action: "Save",
    ready: name.value !== "" && password.value !== "",
    onSubmit: save,
    onClose,
    children: [
      /* @__PURE__ */ jsx(TextField, {
        label: "Name",
        value: name,
        disabled: user !== undefined
      }),
      /* @__PURE__ */ jsx(TextField, {
        label: "Password",
        type: "password",
        value: password
      })
    ]
  });
}
function Users({ find }) {
  const users = useAnswer("/users");
  const actions = ({ name }) => /* @__PURE__ */ jsxs("div", {
    class: "actions",
    children: [
      /* @__PURE__ */ jsx(DialogButton, {
        label: "Password",
        name: \`Password of \${name}\`,
        look: "compact",
        children: (close) => /* @__PURE__ */ jsx(PasswordDialog, {
          user: name,
          onDone: users.askAgain,
          onClose: close
        })
      }),
      /* @__PURE__ */ jsx(ConfirmButton, {
        label: "Delete",
        name: \`Delete \${name}\`,
        run: () => request("DELETE", path("users", name)).then(users.askAgain),
        children: "The user cannot log in any more. Their ACLs and quotas stay."
      })
    ]
  });
  return /* @__PURE__ */ jsx(Loaded, {
    of: users,
    children: (answer) => /* @__PURE__ */ jsxs(Fragment, {
      children: [
        /* @__PURE__ */ jsx("div", {
          children: /* @__PURE__ */ jsx(DialogButton, {
            label: "Create a user",
            look: "main-action",
            children: (close) => /* @__PURE__ */ jsx(PasswordDialog, {
              onDone: users.askAgain,
              onClose: close
            })
          })
        }),
        /* @__PURE__ */ jsx(Listing, {
          label: "Users",
          rows: answer.users.map(({ name, mechanisms }) => ({
            name,
            mechanisms: mechanisms.map((one) => one.name).join(", ")
          })),
          find,
          columns: [
            { head: "User", class: "wrap", cell: ({ name }) => userLink(name) },
            { head: "Mechanisms", class: "wrap", cell: ({ mechanisms }) => mechanisms },
            { head: "Actions", isHeadHidden: true, cell: actions }
          ]
        })
      ]
    })
  });
}
function AclDialog({ onDone, onClose }) {
  const [user, operations, resource, host, deny] = [
    useSignal(""),
    useSignal("read"),
    useSignal(""),
    useSignal(""),
    useSignal(false)
  ];
  const add = () => request("POST", "/acls", {
    ...filled({ user: user.value, host: host.value }),
    operations: operations.value.split(","),
    resources: [resource.value],
    deny: deny.value
  }).then(onDone);
  return /* @__PURE__ */ jsxs(FormDialog, {
    title: "Add an ACL",
    action: "Add",
    ready: user.value !== "" && resource.value !== "",
    onSubmit: add,
    onClose,
    children: [
      /* @__PURE__ */ jsx(TextField, {
        label: "User",
        value: user,
        hint: "* is everybody"
      }),
      /* @__PURE__ */ jsx(TextField, {
        label: "Operations",
        value: operations,
        hint: "read, write, describe, create, delete, alter, describe-configs, alter-configs or all"
      }),
      /* @__PURE__ */ jsx(TextField, {
        label: "Resource",
        value: resource,
        hint: RESOURCE_HINT
      }),
      /* @__PURE__ */ jsx(TextField, {
        label: "Host",
        value: host,
        hint: "An address or a range; the default is all hosts"
      }),
      /* @__PURE__ */ jsx(Check, {
        label: "Deny, even if other ACLs allow it",
        value: deny
      })
    ]
  });
}
function Acls({ find }) {
  const acls = useAnswer("/acls");
  const removeButton = ({ principal: user, permission, operation, resource, host }) => {
    const query = new URLSearchParams({ user, permission, operations: operation, resources: resource, host });
    return /* @__PURE__ */ jsx(ConfirmButton, {
      label: "Remove",
      name: \`Remove \${permission} \${user} \${operation} \${resource}\`,
      run: () => request("DELETE", \`/acls?\${query}\`).then(acls.askAgain),
      children: "This applies at once, also to open connections."
    });
  };
  return /* @__PURE__ */ jsx(Loaded, {
    of: acls,
    children: (answer) => /* @__PURE__ */ jsxs(Fragment, {
      children: [
        /* @__PURE__ */ jsx("div", {
          children: /* @__PURE__ */ jsx(DialogButton, {
            label: "Add an ACL",
            look: "main-action",
            children: (close) => /* @__PURE__ */ jsx(AclDialog, {
              onDone: acls.askAgain,
              onClose: close
            })
          })
        }),
        /* @__PURE__ */ jsx(Listing, {
          label: "ACLs",
          rows: answer.acls,
          find,
          columns: [
            { head: "User", class: "wrap", cell: ({ user }) => userLink(user) },
            { head: "Permission", cell: ({ permission }) => verdict(permission === "allow") },
            { head: "Operation", cell: ({ operation }) => operation },
            {
              head: "Resource",
              class: "wrap",
              cell: ({ resource }) => /* @__PURE__ */ jsx("a", {
                href: hrefOf(["access", "check"], { resource }),
                children: visible(resource)
              })
            },
            { head: "Host", cell: ({ host }) => host },
            { head: "Actions", isHeadHidden: true, cell: removeButton }
          ]
        })
      ]
    })
  });
}
function QuotaDialog({ onDone, onClose }) {
  const [user, clientId, ip, name, limit] = [
    useSignal(""),
    useSignal(""),
    useSignal(""),
    useSignal(QUOTAS[0]),
    useSignal("")
  ];
  const save = () => request("PATCH", "/quotas", {
    ...filled({ user: user.value, clientId: clientId.value, ip: ip.value }),
    limits: { [name.value]: Number(limit.value) }
  }).then(onDone);
  return /* @__PURE__ */ jsxs(FormDialog, {
    title: "Set a quota",
    action: "Set",
    ready: Number(limit.value) > 0,
    onSubmit: save,
    onClose,
    children: [
      /* @__PURE__ */ jsx(TextField, {
        label: "User",
        value: user,
        hint: "* sets the default for users without their own quota"
      }),
      /* @__PURE__ */ jsx(TextField, {
        label: "Client id",
        value: clientId
      }),
      /* @__PURE__ */ jsx(TextField, {
        label: "Address",
        value: ip
      }),
      /* @__PURE__ */ jsx(Choice, {
        label: "Quota",
        value: name,
        options: QUOTAS.map((one) => [one, one])
      }),
      /* @__PURE__ */ jsx(TextField, {
        label: "Limit",
        value: limit,
        hint: "Limits apply per broker; rates are per second"
      })
    ]
  });
}
function Quotas({ find }) {
  const quotas = useAnswer("/quotas");
  return /* @__PURE__ */ jsx(Loaded, {
    of: quotas,
    children: (answer) => /* @__PURE__ */ jsxs(Fragment, {
      children: [
        /* @__PURE__ */ jsx("div", {
          children: /* @__PURE__ */ jsx(DialogButton, {
            label: "Set a quota",
            look: "main-action",
            children: (close) => /* @__PURE__ */ jsx(QuotaDialog, {
              onDone: quotas.askAgain,
              onClose: close
            })
          })
        }),
        /* @__PURE__ */ jsx(Listing, {
          label: "Quotas",
          rows: answer.quotas.flatMap(({ limits, ...entity }) => Object.entries(limits).map(([names, limit]) => ({ ...entity, names, limit }))),
          find,
          columns: [
            { head: "User", class: "wrap", cell: ({ user }) => user ?? "" },
            { head: "Client id", class: "wrap", cell: ({ clientId }) => clientId ?? "" },
            { head: "Address", cell: ({ ip }) => ip ?? "" },
            { head: "Quota", cell: ({ names }) => names },
            { head: "Limit", class: "number", cell: ({ limit }) => limit.toLocaleString("en") },
            {
              head: "Actions",
              isHeadHidden: true,
              cell: ({ limit: _, ...which }) => /* @__PURE__ */ jsx(ConfirmButton, {
                label: "Remove",
                name: \`Remove \${Object.values(filled(which)).join(" ")}\`,
                run: () => request("DELETE", \`/quotas?\${new URLSearchParams(filled(which))}\`).then(quotas.askAgain),
                children: "A default quota applies instead, if there is one."
              })
            }
          ]
        })
      ]
    })
  });
}
function Decisions() {
  const { query } = route.value;
  const asked = filled({ user: query.get("user"), resource: query.get("resource") });
  const [user, resource] = [useSignal(asked["user"] ?? ""), useSignal(asked["resource"] ?? "")];
  const isAsked = Object.keys(asked).length > 0;
  const decisions = useAnswer(isAsked ? \`/acls/decisions?\${new URLSearchParams(asked)}\` : null);
  const submit = (event) => {
    event.preventDefault();
    noteInAddress({ user: user.value || null, resource: resource.value || null });
  };
  return /* @__PURE__ */ jsxs(Fragment, {
    children: [
      /* @__PURE__ */ jsxs("form", {
        class: "row end",
        role: "search",
        onSubmit: submit,
        children: [
          /* @__PURE__ */ jsx(TextField, {
            label: "User",
            value: user,
            placeholder: "What may alice do?",
            class: "grow"
          }),
          /* @__PURE__ */ jsx(TextField, {
            label: "Resource",
            value: resource,
            placeholder: "Who may use topic:orders?",
            class: "grow"
          }),
          /* @__PURE__ */ jsx("button", {
            type: "submit",
            class: "button main-action",
            children: "Check"
          })
        ]
      }),
      isAsked && /* @__PURE__ */ jsx(Loaded, {
        of: decisions,
        children: (answer) => /* @__PURE__ */ jsx(Listing, {
          label: "Decisions",
          rows: answer.decisions,
          columns: [
            { head: "User", class: "wrap", cell: (one) => one.user },
            { head: "Operation", cell: (one) => one.operation },
            { head: "Result", cell: (one) => verdict(one.isAllowed) },
            { head: "Resource", class: "wrap", cell: (one) => one.resource },
            { head: "Host", cell: (one) => one.host },
            { head: "Deciding ACL", class: "wrap mono", cell: (one) => one.rule }
          ]
        })
      }),
      /* @__PURE__ */ jsxs("p", {
        class: "quiet",
        children: [
          "Operations that are not listed are denied. The brokers' ",
          /* @__PURE__ */ jsx("code", {
            children: "super.users"
          }),
          " ",
          "may do everything, and ",
          /* @__PURE__ */ jsx("code", {
            children: "allow.everyone.if.no.acl.found"
          }),
          " ",
          "allows access to resources that have no ACL."
        ]
      })
    ]
  });
}
var tabs = [["", "Users", Users], ["acls", "ACLs", Acls], ["quotas", "Quotas", Quotas], [
  "check",
  "Check",
  Decisions
]];
function Access({ tab = "" }) {
  const find = useAddress("find");
  const [current, , Body] = tabs.find(([id]) => id === tab) ?? tabs[0];
  return /* @__PURE__ */ jsxs(Fragment, {
    children: [
      /* @__PURE__ */ jsx(PageHead, {
        title: "Access",
        lead: "SCRAM users, ACLs and quotas."
      }),
      /* @__PURE__ */ jsx(Tabs, {
        label: "Parts of access",
        items: tabs.map(([id, label]) => ({ label, href: \`#/access/\${id}\`, on: id === current }))
      }),
      /* @__PURE__ */ jsxs("div", {
        class: "stack",
        children: [
          current !== "check" && /* @__PURE__ */ jsx(TextField, {
            label: "Find",
            type: "search",
            value: find,
            placeholder: "part of any field"
          }),
          /* @__PURE__ */ jsx(Body, {
            find: find.value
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
function EditConfig({ owner, config, onDone, onClose }) {
  const value = useSignal(config.value ?? "");
  const unset = useSignal(false);
  const forAll = useSignal(config.source === "cluster");
  const isOfBroker = owner.source === "broker";
  const isForAll = isOfBroker && forAll.value;
  const change = async () => {
    const configs = { [config.name]: unset.value ? null : value.value };
    await request("PATCH", isForAll ? "/cluster/configs" : owner.address, { configs });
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
        type: config.isSensitive ? "password" : "text",
        value,
        disabled: unset.value,
        hint: documentationOf(config)
      }),
      isOfBroker && /* @__PURE__ */ jsx(Check, {
        label: "For all brokers",
        value: forAll
      }),
      config.source === (isForAll ? "cluster" : owner.source) && /* @__PURE__ */ jsx(Check, {
        label: "Reset to default",
        value: unset
      })
    ]
  });
}
var documentationOf = ({ documentation }) => (documentation ?? "").replaceAll(/<\\/?[a-z]+\\b[^>]*>/g, " ");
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
        children: "After the change, a key may map to a different partition, so records with the same key may be read out of order. Partitions cannot be removed later."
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
function ConfigTable({ owner, children }) {
  const configs = useAnswer(\`\${owner.address}?documentation=true\`, { after: layout.value?.version });
  const filter = useAddress("find");
  const rank = ({ source }) => source === owner.source ? 0 : source === "default" ? 2 : 1;
  const columns = [
    { head: "Config", class: "wrap", cell: ({ name }) => /* @__PURE__ */ jsx("code", {
      children: name
    }) },
    {
      head: "Value",
      class: "wrap",
      cell: (config) => /* @__PURE__ */ jsxs(Fragment, {
        children: [
          /* @__PURE__ */ jsx("code", {
            children: config.isSensitive ? "(secret)" : visible(config.value ?? UNKNOWN)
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
      cell: ({ source }) => source === owner.source ? /* @__PURE__ */ jsx(Chip, {
        tone: "accent",
        children: owner.words
      }) : source
    },
    {
      head: "Change",
      isHeadHidden: true,
      cell: (config) => !config.isReadOnly && /* @__PURE__ */ jsx(DialogButton, {
        label: "Change",
        name: \`Change \${config.name}\`,
        look: "compact",
        children: (close) => /* @__PURE__ */ jsx(EditConfig, {
          owner,
          config,
          onDone: configs.askAgain,
          onClose: close
        })
      })
    },
    {
      head: "Documentation",
      class: "wrap documentation quiet small",
      cell: (config) => /* @__PURE__ */ jsx("span", {
        children: documentationOf(config)
      })
    }
  ];
  return /* @__PURE__ */ jsxs("div", {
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
          children
        ]
      }),
      /* @__PURE__ */ jsx(Loaded, {
        of: configs,
        children: (answer) => {
          const rows = answer.configs.filter(({ name }) => name.includes(filter.value.toLowerCase())).sort((a, b) => rank(a) - rank(b));
          return /* @__PURE__ */ jsx(Panel, {
            flush: true,
            children: rows.length === 0 ? /* @__PURE__ */ jsx(Empty, {
              title: "No config name matches"
            }) : /* @__PURE__ */ jsx(ColumnTable, {
              label: "Configs",
              rows,
              keyOf: ({ name }) => name,
              columns
            })
          });
        }
      })
    ]
  });
}
function TopicConfigs({ topic }) {
  return /* @__PURE__ */ jsx(ConfigTable, {
    owner: { address: path("topics", topic.name, "configs"), source: "topic", words: "this topic" },
    children: /* @__PURE__ */ jsx(DialogButton, {
      label: "More partitions",
      children: (close) => /* @__PURE__ */ jsx(MorePartitions, {
        topic,
        onClose: close
      })
    })
  });
}

var MAX_ROWS2 = 200;
function MovesDialog({ title, options = "", plan, start, onClose, children }) {
  const planned = useSignal(null);
  const hasStarted = useSignal(false);
  const moves = planned.value?.options === options ? planned.value.moves : null;
  const isReadOnly = session.value.remote?.isReadOnly === true;
  const submit = async () => {
    if (moves === null)
      planned.value = { ...await plan(), options };
    else {
      await start(moves);
      hasStarted.value = true;
    }
    return "stay";
  };
  return /* @__PURE__ */ jsxs(FormDialog, {
    title,
    action: moves === null ? "Preview" : "Start",
    wide: true,
    ready: !hasStarted.value && moves?.length !== 0 && !(isReadOnly && moves !== null),
    closing: hasStarted.value ? "Close" : "Cancel",
    onSubmit: submit,
    onClose,
    children: [
      children,
      moves !== null && /* @__PURE__ */ jsxs("p", {
        role: "status",
        children: [
          plural(moves.length, "partition"),
          " to change, with",
          " ",
          bytes(sum(moves.map(({ sizeBytes }) => sizeBytes ?? 0))),
          ".",
          moves.length > MAX_ROWS2 && \` The first \${MAX_ROWS2}:\`
        ]
      }),
      moves !== null && moves.length > 0 && /* @__PURE__ */ jsx(ColumnTable, {
        label: "Moves",
        rows: moves.slice(0, MAX_ROWS2),
        keyOf: ({ topic, partition }) => \`\${topic}/\${partition}\`,
        columns: [
          { head: "Partition", cell: ({ topic, partition }) => \`\${topic}-\${partition}\` },
          { head: "From", cell: ({ from }) => from.join(", ") },
          { head: "To", cell: ({ to }) => to.join(", ") },
          { head: "Size", class: "number", cell: ({ sizeBytes }) => bytes(sizeBytes) }
        ]
      }),
      hasStarted.value && /* @__PURE__ */ jsx(Note, {
        tone: "good",
        children: "The moves have begun. The Brokers page shows where the replicas are."
      })
    ]
  });
}
function BalanceButton() {
  const start = async (planned) => {
    const moves = planned.map(({ topic, partition, to }) => ({ topic, partition, to }));
    const answer = await request("POST", "/admin/rebalance", {
      moves
    });
    const refused = answer.moves.filter(({ problem }) => problem !== undefined);
    if (refused.length > 0) {
      throw new Error(\`\${plural(refused.length, "move")} refused: \${refused[0].problem.detail}\`);
    }
  };
  return /* @__PURE__ */ jsx(DialogButton, {
    label: "Balance",
    hasPreview: true,
    children: (close) => /* @__PURE__ */ jsx(MovesDialog, {
      title: "Balance the brokers",
      plan: () => request("GET", "/admin/assignment-plan?maxMoves=5000"),
      start,
      onClose: close,
      children: /* @__PURE__ */ jsx("p", {
        children: "Moves replicas and preferred leaders to spread them evenly across the brokers."
      })
    })
  });
}
function DrainDialog({ id, onClose }) {
  const fewerReplicas = useSignal(false);
  const drain = (dryRun) => request("POST", path("brokers", id, "drain"), { dryRun, fewerReplicas: fewerReplicas.value });
  return /* @__PURE__ */ jsxs(MovesDialog, {
    title: \`Drain broker \${id}\`,
    options: String(fewerReplicas.value),
    plan: () => drain(true),
    start: async () => void await drain(false),
    onClose,
    children: [
      /* @__PURE__ */ jsxs("p", {
        children: [
          "Moves all replicas to other brokers. This broker gets no new replicas until you reset its config",
          " ",
          /* @__PURE__ */ jsx("code", {
            children: "cordoned.log.dirs"
          }),
          "."
        ]
      }),
      /* @__PURE__ */ jsx(Check, {
        label: "Drop a replica when no other broker can take it",
        value: fewerReplicas
      })
    ]
  });
}
function Broker({ id }) {
  return /* @__PURE__ */ jsxs(Fragment, {
    children: [
      /* @__PURE__ */ jsx(PageHead, {
        title: \`Broker \${id}\`,
        crumb: { label: "Brokers", href: "#/brokers" },
        children: /* @__PURE__ */ jsx(DialogButton, {
          label: "Drain",
          hasPreview: true,
          children: (close) => /* @__PURE__ */ jsx(DrainDialog, {
            id,
            onClose: close
          })
        })
      }),
      /* @__PURE__ */ jsx(ConfigTable, {
        owner: { address: path("brokers", id, "configs"), source: "broker", words: "this broker" }
      })
    ]
  });
}

var REFRESH_MS = 5000;
var MAX_ROWS3 = 200;
function ConnectionTable({ connections, total }) {
  return /* @__PURE__ */ jsx(Panel, {
    title: plural(total, "connection"),
    aside: total > connections.length && \`the \${count(connections.length)} with the most bytes\`,
    flush: true,
    children: total === 0 ? /* @__PURE__ */ jsx(Empty, {
      title: "No connection to show"
    }) : /* @__PURE__ */ jsx(ColumnTable, {
      label: "Connections",
      rows: connections,
      keyOf: ({ broker, listener, host, port }) => [broker, listener, host, port].join(),
      columns: [
        { head: "Client id", cell: ({ clientId }) => clientId ?? UNKNOWN },
        { head: "User", cell: ({ user }) => user ?? "not logged in" },
        { head: "Host", cell: ({ host }) => host },
        { head: "Software", cell: ({ software }) => software ?? UNKNOWN },
        { head: "Broker", class: "number", cell: ({ broker }) => broker },
        { head: "Last request", cell: ({ lastApi }) => lastApi ?? UNKNOWN },
        { head: "Open", class: "number", cell: ({ openMs }) => duration(openMs) },
        { head: "Idle", class: "number", cell: ({ idleMs }) => duration(idleMs) },
        { head: "Received", class: "number", cell: ({ receivedBytes }) => bytes(receivedBytes) },
        { head: "Sent", class: "number", cell: ({ sentBytes }) => bytes(sentBytes) }
      ]
    })
  });
}
function Connections() {
  const match = useAddress("find");
  const query = new URLSearchParams({ match: match.value, limit: String(MAX_ROWS3) });
  const listing = useAnswer(\`/cluster/connections?\${query}\`, { everyMs: REFRESH_MS });
  return /* @__PURE__ */ jsxs(Fragment, {
    children: [
      /* @__PURE__ */ jsx(PageHead, {
        title: "Connections",
        crumb: { label: "Brokers", href: "#/brokers" },
        lead: "The clients that are connected to the brokers. Received and sent bytes are counted at the broker."
      }),
      /* @__PURE__ */ jsxs("div", {
        class: "stack",
        children: [
          /* @__PURE__ */ jsx(TextField, {
            label: "Find",
            type: "search",
            value: match,
            placeholder: "user, client id, host or software"
          }),
          /* @__PURE__ */ jsx(Loaded, {
            of: listing,
            children: (answer) => /* @__PURE__ */ jsxs(Fragment, {
              children: [
                [...Map.groupBy(answer.unlisted, ({ reason }) => reason)].map(([reason, all]) => /* @__PURE__ */ jsxs(Note, {
                  children: [
                    "The connections of broker ",
                    all.map(({ broker }) => broker).join(", "),
                    " are missing: ",
                    reason,
                    "."
                  ]
                }, reason)),
                /* @__PURE__ */ jsx(ConnectionTable, {
                  ...answer
                })
              ]
            })
          })
        ]
      })
    ]
  });
}

var REFRESH_MS2 = 3000;
var tones = { running: "good", failing: "bad", paused: "plain" };
var stateOf = ({ state }) => /* @__PURE__ */ jsx(Chip, {
  tone: tones[state] ?? "warn",
  children: state
});
var linkTo = ({ name }) => /* @__PURE__ */ jsx("a", {
  href: hrefOf(["programs", name]),
  children: name
});
var usePrograms = () => useAnswer(runsPrograms.value ? "/programs" : null, { everyMs: REFRESH_MS2 });
function Instances({ programs }) {
  const rows = programs.flatMap(({ name, brokers }) => brokers.map((one) => ({ name, ...one })));
  if (rows.length === 0)
    return null;
  return /* @__PURE__ */ jsx(Panel, {
    title: "Programs on brokers",
    flush: true,
    children: /* @__PURE__ */ jsx(ColumnTable, {
      label: "Programs on brokers",
      rows,
      keyOf: ({ name, id }) => \`\${name}/\${id}\`,
      columns: [
        { head: "Program", cell: ({ name }) => /* @__PURE__ */ jsx("a", {
          href: hrefOf(["groups", name]),
          children: name
        }) },
        { head: "Broker", class: "number", cell: ({ id }) => id },
        { head: "State", cell: stateOf },
        { head: "Tasks", cell: ({ tasks }) => tasks.join(", ") },
        { head: "Last error", class: "wrap", cell: ({ reason, lastError }) => reason ?? lastError ?? "" }
      ]
    })
  });
}
function Programs({ only }) {
  const programs = usePrograms().answer?.programs ?? [];
  return /* @__PURE__ */ jsx(Instances, {
    programs: programs.filter(({ name }) => (only ?? name) === name)
  });
}
function ProgramList() {
  const listing = usePrograms();
  const none = /* @__PURE__ */ jsx(Empty, {
    title: "No programs",
    children: /* @__PURE__ */ jsxs("p", {
      class: "quiet",
      children: [
        "Brokers with ",
        /* @__PURE__ */ jsx("code", {
          children: "stream.deploy.enable=true"
        }),
        " run the programs that you deploy with",
        " ",
        /* @__PURE__ */ jsx("code", {
          children: "sluice stream deploy"
        }),
        "."
      ]
    })
  });
  return /* @__PURE__ */ jsxs(Fragment, {
    children: [
      /* @__PURE__ */ jsx(PageHead, {
        title: "Programs",
        lead: "The stream programs that the brokers run."
      }),
      !runsPrograms.value ? /* @__PURE__ */ jsx(Panel, {
        children: none
      }) : /* @__PURE__ */ jsx(Loaded, {
        of: listing,
        children: ({ programs }) => /* @__PURE__ */ jsx(Panel, {
          flush: true,
          children: programs.length === 0 ? none : /* @__PURE__ */ jsx(ColumnTable, {
            label: "Programs",
            rows: programs,
            keyOf: ({ name }) => name,
            columns: [
              { head: "Program", cell: linkTo },
              { head: "State", cell: stateOf },
              { head: "Deployed by", cell: ({ deployedBy }) => deployedBy ?? UNKNOWN },
              { head: "Deployed at", cell: ({ deployedAt }) => timestamp(Date.parse(deployedAt)) },
              { head: "Reason", class: "wrap", cell: ({ reason }) => reason ?? "" }
            ]
          })
        })
      })
    ]
  });
}
function ProgramPage({ name }) {
  const listing = usePrograms();
  const logs = useAnswer(\`\${path("programs", name, "logs")}?last=500\`, {
    everyMs: REFRESH_MS2
  });
  const program = listing.answer?.programs.find((one) => one.name === name);
  const [label, action] = program?.state === "paused" ? ["Resume", "resume"] : ["Pause", "pause"];
  const change = () => request("POST", path("programs", name, action), {}).then(listing.askAgain);
  const lead = program && /* @__PURE__ */ jsxs("span", {
    class: "row",
    children: [
      stateOf(program),
      " ",
      /* @__PURE__ */ jsx("a", {
        href: hrefOf(["groups", name]),
        children: "Lag, stores and topology"
      })
    ]
  });
  return /* @__PURE__ */ jsxs(Fragment, {
    children: [
      /* @__PURE__ */ jsx(PageHead, {
        title: name,
        crumb: { label: "Programs", href: "#/programs" },
        lead,
        children: program && /* @__PURE__ */ jsxs(Fragment, {
          children: [
            /* @__PURE__ */ jsx(ConfirmButton, {
              label,
              name: \`\${label} \${name}\`,
              look: "",
              run: change,
              children: "A paused program keeps its offsets and state, and continues from there."
            }),
            /* @__PURE__ */ jsx(DialogButton, {
              label: "Remove",
              look: "danger",
              children: (close) => /* @__PURE__ */ jsx(DeleteDialog, {
                title: "Remove this program",
                name,
                address: path("programs", name),
                list: "programs",
                onClose: close,
                children: "The program stops on all brokers. Its group and its topics are kept."
              })
            })
          ]
        })
      }),
      /* @__PURE__ */ jsxs("div", {
        class: "stack",
        children: [
          program && /* @__PURE__ */ jsx(Instances, {
            programs: [program]
          }),
          /* @__PURE__ */ jsx(Panel, {
            title: "Output",
            aside: "the last 500 lines, newest first",
            children: /* @__PURE__ */ jsx(Loaded, {
              of: logs,
              children: ({ lines }) => /* @__PURE__ */ jsx("pre", {
                children: lines.toReversed().map((one) => \`\${timestamp(one.timestamp)} broker \${visible(one.broker)}: \${visibleLines(one.text)}\`).join(\`
\`) || "No output."
              })
            })
          })
        ]
      })
    ]
  });
}



var MAX_CHARACTERS = 200000;
var lexemes = /"(?:[^"\\\\]|\\\\.)*"|-?\\d[\\d.eE+-]*|true|false|null|[{}[\\],:]|\\s+/gy;
function isJson(text) {
  if (text.length > MAX_CHARACTERS || !/^\\s*[[{]/.test(text))
    return false;
  try {
    checkNesting(text);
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
    children: treeOf(prettyJson(text).values())
  });
}
function treeOf(tokens) {
  const parts = [];
  for (let next = tokens.next();!next.done; next = tokens.next()) {
    const { kind, text } = next.value;
    if (kind !== "mark")
      parts.push(/* @__PURE__ */ jsx("span", {
        class: kind,
        children: visibleLines(text)
      }));
    else if (text === "}" || text === "]")
      break;
    else if (text === "{" || text === "[")
      parts.push(/* @__PURE__ */ jsx(Fold, {
        open: text,
        children: treeOf(tokens)
      }));
    else
      parts.push(text);
  }
  return parts;
}
function Fold({ open, children }) {
  const isFolded = useSignal(false);
  return /* @__PURE__ */ jsxs(Fragment, {
    children: [
      open,
      children.length > 0 && /* @__PURE__ */ jsx("button", {
        type: "button",
        class: "fold",
        "aria-label": open === "{" ? "Object" : "Array",
        "aria-expanded": !isFolded.value,
        onClick: () => isFolded.value = !isFolded.value
      }),
      isFolded.value ? "…" : children,
      open === "{" ? "}" : "]"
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
function textOf(record, part) {
  const base64 = record[\`\${part}Base64\`];
  return decodedOf(record, part) ?? (base64 === undefined ? record[part] ?? null : \`base64 \${base64}\`);
}
function columnsIn(text) {
  return [...new Set(text.split(",").map((one) => one.trim()).filter((one) => one !== ""))];
}
function fieldOf(record, path) {
  const [, part = "value", rest = ""] = /^(?:(key|value|headers)\\.)?(.*)$/s.exec(path);
  if (part === "headers") {
    const header = record.headers.findLast(({ key }) => key === rest);
    return header?.value ?? header?.valueBase64 ?? "";
  }
  let value;
  try {
    value = parseExact(textOf(record, part) ?? "");
  } catch {
    return "";
  }
  for (const name of rest.replaceAll(/\\[(\\d+)\\]/g, ".$1").split(".")) {
    const hasFields = isFields(value) || Array.isArray(value);
    value = hasFields && Object.hasOwn(value, name) ? value[name] : undefined;
  }
  return value === undefined ? "" : typeof value === "string" ? value : printExact(value);
}

var SCHEMA_TYPES = {
  AVRO: "Avro",
  JSON: "JSON Schema",
  PROTOBUF: "Protobuf"
};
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
  const address = subject === undefined || version === undefined ? path("schemas", "ids", id) : \`\${path("subjects", subject, "versions", version)}?deleted=true\`;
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
            children: visible(subject ?? "")
          }),
          version !== undefined && \`, version \${version}\`,
          " · ",
          SCHEMA_TYPES[type] ?? type,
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

var MAX_ROWS4 = 300;
var DIFF_MS = 2000;
var LEVELS = ["BACKWARD", "FORWARD", "FULL"].flatMap((level) => [level, \`\${level}_TRANSITIVE\`]).concat("NONE");
var typeOf = ({ schemaType = "AVRO" }) => SCHEMA_TYPES[schemaType] ?? schemaType;
function linesOf({ schema }) {
  return \`\${(isJson(schema) ? prettyJson(schema).map(({ text }) => text).join("") : schema).trimEnd()}
\`;
}
function RegisterDialog({ latest, onDone, onClose }) {
  const subject = useSignal(latest?.subject ?? "");
  const schemaType = useSignal(latest?.schemaType ?? "AVRO");
  const schema = useSignal(latest === undefined ? "" : linesOf(latest));
  const verdict = useSignal(null);
  const body = { schema: schema.value, schemaType: schemaType.value, references: latest?.references ?? [] };
  const check = async () => {
    const address = \`\${path("compatibility", "subjects", subject.value, "versions")}?verbose=true\`;
    const { is_compatible: isGood, messages = [] } = await request("POST", address, body).catch((error) => ({ is_compatible: false, messages: [error.message] }));
    verdict.value = {
      of: body.schema,
      isGood,
      text: isGood ? "It is compatible." : \`It is not compatible: \${messages.join(" ")}\`
    };
  };
  const register = async () => {
    await request("POST", path("subjects", subject.value, "versions"), body);
    onDone(subject.value);
  };
  return /* @__PURE__ */ jsxs(FormDialog, {
    title: "Register a schema",
    action: "Register",
    wide: true,
    ready: subject.value !== "" && schema.value !== "",
    onSubmit: register,
    onClose,
    children: [
      /* @__PURE__ */ jsx(TextField, {
        label: "Subject",
        value: subject,
        disabled: latest !== undefined,
        hint: "TOPIC-value or TOPIC-key"
      }),
      /* @__PURE__ */ jsx(Choice, {
        label: "Type",
        value: schemaType,
        options: Object.entries(SCHEMA_TYPES)
      }),
      /* @__PURE__ */ jsx(TextArea, {
        label: "Schema",
        value: schema,
        placeholder: "",
        class: "tall"
      }),
      latest !== undefined && /* @__PURE__ */ jsx("div", {
        children: /* @__PURE__ */ jsx("button", {
          type: "button",
          class: "button",
          onClick: () => void check(),
          children: "Check compatibility"
        })
      }),
      verdict.value?.of === schema.value && /* @__PURE__ */ jsx(Note, {
        tone: verdict.value.isGood ? "good" : "bad",
        children: verdict.value.text
      })
    ]
  });
}
function Schemas() {
  const subjects = useAnswer("/schemas?latestOnly=true&subjectPrefix=:*:");
  const find = useAddress("find");
  return /* @__PURE__ */ jsxs(Fragment, {
    children: [
      /* @__PURE__ */ jsx(PageHead, {
        title: "Schemas",
        lead: "The subjects of the schema registry, each with its latest version.",
        children: /* @__PURE__ */ jsx(DialogButton, {
          label: "Register a schema",
          look: "main-action",
          children: (close) => /* @__PURE__ */ jsx(RegisterDialog, {
            onDone: (subject) => goTo(["schemas", subject]),
            onClose: close
          })
        })
      }),
      /* @__PURE__ */ jsxs("div", {
        class: "stack",
        children: [
          /* @__PURE__ */ jsx(TextField, {
            label: "Find",
            type: "search",
            value: find,
            placeholder: "part of a subject"
          }),
          /* @__PURE__ */ jsx(Loaded, {
            of: subjects,
            children: (all) => {
              const rows = all.filter(({ subject }) => subject.toLowerCase().includes(find.value.toLowerCase())).sort((a, b) => a.subject < b.subject ? -1 : 1);
              return /* @__PURE__ */ jsxs(Panel, {
                flush: true,
                children: [
                  rows.length === 0 ? /* @__PURE__ */ jsx(Empty, {
                    title: "No subjects"
                  }) : /* @__PURE__ */ jsx(ColumnTable, {
                    label: "Subjects",
                    rows: rows.slice(0, MAX_ROWS4),
                    keyOf: ({ subject }) => subject,
                    columns: [
                      {
                        head: "Subject",
                        class: "wrap",
                        cell: ({ subject }) => /* @__PURE__ */ jsx("a", {
                          href: hrefOf(["schemas", subject]),
                          children: visible(subject)
                        })
                      },
                      { head: "Type", cell: typeOf },
                      { head: "Version", class: "number", cell: ({ version }) => version },
                      { head: "Id", class: "number", cell: ({ id }) => id }
                    ]
                  }),
                  rows.length > MAX_ROWS4 && /* @__PURE__ */ jsxs("p", {
                    class: "quiet more",
                    children: [
                      "The first ",
                      MAX_ROWS4,
                      " of ",
                      rows.length,
                      " are shown."
                    ]
                  })
                ]
              });
            }
          })
        ]
      })
    ]
  });
}
function Difference({ before, after }) {
  const changes = diffLines(linesOf(before), linesOf(after), { timeout: DIFF_MS });
  if (changes === undefined)
    return /* @__PURE__ */ jsx(Note, {
      children: "The versions are too different to compare."
    });
  return /* @__PURE__ */ jsx("pre", {
    class: "difference",
    children: changes.map(({ added, removed, value }, index) => {
      const text = visibleLines(value).replaceAll(/^(?=.|\\n)/gm, added ? "+ " : removed ? "- " : "  ");
      return added ? /* @__PURE__ */ jsx("ins", {
        children: text
      }, index) : removed ? /* @__PURE__ */ jsx("del", {
        children: text
      }, index) : text;
    })
  });
}
function CompatibilityDialog({ subject, level, onDone, onClose }) {
  const chosen = useSignal(level);
  const save = () => request("PUT", path("config", subject), { compatibility: chosen.value }).then(onDone);
  return /* @__PURE__ */ jsx(FormDialog, {
    title: "Compatibility of new versions",
    action: "Set",
    onSubmit: save,
    onClose,
    children: /* @__PURE__ */ jsx(Choice, {
      label: "Level",
      value: chosen,
      options: LEVELS.map((one) => [one, one]),
      hint: "BACKWARD: the new schema reads old data. FORWARD: the old schema reads new data."
    })
  });
}
function Subject({ subject }) {
  const versions = useAnswer(path("subjects", subject, "versions"));
  const config = useAnswer(\`\${path("config", subject)}?defaultToGlobal=true\`);
  const [chosen, compared] = [useAddress("version"), useAddress("compare")];
  const numbers = versions.answer?.map(String) ?? [];
  const useVersion = (version) => useAnswer(version ? path("subjects", subject, "versions", version) : null);
  const { answer: latest } = useVersion(numbers.at(-1));
  const shown = useVersion(chosen.value || numbers.at(-1));
  const other = useVersion(compared.value);
  const level = config.answer?.compatibilityLevel;
  const options = numbers.toReversed().map((one) => [one, one]);
  return /* @__PURE__ */ jsxs(Fragment, {
    children: [
      /* @__PURE__ */ jsxs(PageHead, {
        title: subject,
        crumb: { label: "Schemas", href: "#/schemas" },
        lead: level && \`Compatibility: \${level}\`,
        children: [
          level && /* @__PURE__ */ jsx(DialogButton, {
            label: "Change compatibility",
            children: (close) => /* @__PURE__ */ jsx(CompatibilityDialog, {
              subject,
              level,
              onDone: config.askAgain,
              onClose: close
            })
          }),
          latest && /* @__PURE__ */ jsx(DialogButton, {
            label: "New version",
            look: "main-action",
            children: (close) => /* @__PURE__ */ jsx(RegisterDialog, {
              latest,
              onDone: versions.askAgain,
              onClose: close
            })
          })
        ]
      }),
      /* @__PURE__ */ jsx(Loaded, {
        of: versions,
        children: () => /* @__PURE__ */ jsxs("div", {
          class: "stack",
          children: [
            /* @__PURE__ */ jsxs("div", {
              class: "row end",
              children: [
                /* @__PURE__ */ jsx(Choice, {
                  label: "Version",
                  value: chosen,
                  options: [["", "latest"], ...options],
                  class: "narrow"
                }),
                /* @__PURE__ */ jsx(Choice, {
                  label: "Compare with",
                  value: compared,
                  options: [["", "none"], ...options],
                  class: "narrow"
                })
              ]
            }),
            other.problem !== null && /* @__PURE__ */ jsx(Note, {
              tone: "bad",
              children: other.problem
            }),
            /* @__PURE__ */ jsx(Loaded, {
              of: shown,
              children: (version) => /* @__PURE__ */ jsxs(Panel, {
                title: \`Version \${version.version}\`,
                aside: \`\${typeOf(version)}, id \${version.id}\`,
                children: [
                  other.answer === null ? /* @__PURE__ */ jsx(ValueView, {
                    text: version.schema,
                    base64: undefined
                  }) : /* @__PURE__ */ jsx(Difference, {
                    before: other.answer,
                    after: version
                  }),
                  version.references?.map((one) => /* @__PURE__ */ jsxs("p", {
                    class: "small",
                    children: [
                      "Refers to",
                      " ",
                      /* @__PURE__ */ jsx("a", {
                        href: hrefOf(["schemas", one.subject], { version: String(one.version) }),
                        children: visible(one.name)
                      })
                    ]
                  }, one.name))
                ]
              })
            })
          ]
        })
      })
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
              " in-sync follower"
            ]
          }),
          /* @__PURE__ */ jsxs("span", {
            children: [
              /* @__PURE__ */ jsx("span", {
                class: "gate behind",
                children: "0"
              }),
              " lagging or offline"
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
          /* @__PURE__ */ jsx("h3", {
            class: "broker-name",
            children: /* @__PURE__ */ jsxs("a", {
              href: hrefOf(["brokers", id]),
              children: [
                "Broker ",
                id
              ]
            })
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
      /* @__PURE__ */ jsxs(PageHead, {
        title: "Brokers",
        lead: "The brokers with their leaders and replicas. The controllers form the metadata quorum; one controller is active.",
        children: [
          /* @__PURE__ */ jsx("a", {
            class: "button",
            href: hrefOf(["brokers", "connections"]),
            children: "Connections"
          }),
          brokers.length > 1 && /* @__PURE__ */ jsx(BalanceButton, {})
        ]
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
                /* @__PURE__ */ jsx("h2", {
                  class: racks.size > 1 || rack !== NO_RACK ? "" : "hidden",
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
          children: "Nothing has been written yet. A topic is created when a client first produces to it. These two commands create a topic and read it:"
        }),
        /* @__PURE__ */ jsx("pre", {
          children: \`echo '{"hello":"world"}' | sluice produce greetings\${option}
sluice consume greetings --from start\${option}\`
        }),
        /* @__PURE__ */ jsxs("p", {
          class: "quiet",
          children: [
            "You can use any Kafka client with the bootstrap server ",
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
  return visible(name.length > room ? \`\${name.slice(0, room - 1)}…\` : name);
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
            note: isNarrow ? null : \`lag \${lagText(groups[index], compact)}\`,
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
            href: hrefOf(["topics", name]),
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
          }) : readers.map(({ groupId, members }, index) => /* @__PURE__ */ jsxs("span", {
            children: [
              index > 0 && "; ",
              /* @__PURE__ */ jsx(GroupLink, {
                id: groupId
              }),
              " takes ",
              rate(latestRate(\`out:\${name}>\${groupId}\`)),
              " with",
              " ",
              plural(members.length, "member")
            ]
          }, groupId))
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
        lead: "The width of a band shows records per second. The rate of a group is measured from its committed offsets."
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
          visible(label),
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
    return "first committed offset";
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
        children: "The next member starts at the position that you choose. It skips earlier records and reads all later records, even if the group has read them before."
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
    children: "The committed offsets of the group are deleted. Consumers that join later start as a new group."
  });
}
function RedriveGroup({ group: { groupId }, onClose }) {
  const last = useSignal(null);
  const result = last.value;
  const dryRun = result?.dryRun !== true || result.sent + result.gone === 0;
  const submit = async () => {
    const address = \`\${path("consumer-groups", groupId)}/redrive\`;
    last.value = { ...await request("POST", address, { dryRun }), dryRun };
    return "stay";
  };
  return /* @__PURE__ */ jsxs(FormDialog, {
    title: \`Redrive the dead letters of \${groupId}\`,
    action: dryRun ? "Count" : "Send back",
    closing: "Close",
    onSubmit: submit,
    onClose,
    children: [
      /* @__PURE__ */ jsx("p", {
        children: "Each dead letter is appended to its original topic as a new record. All consumers of that topic see it."
      }),
      result !== null && /* @__PURE__ */ jsxs(Note, {
        children: [
          plural(result.sent, "letter"),
          " of ",
          result.topic,
          " ",
          result.dryRun ? "to send" : "sent",
          ".",
          result.gone > 0 && \` Records that no longer exist: \${count(result.gone)}.\`,
          result.left > 0 && \` Left for another redrive: up to \${count(result.left)}.\`
        ]
      })
    ]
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

var MAX_GROUPS2 = 2000;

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
    cell: ({ groupId }) => /* @__PURE__ */ jsx(GroupLink, {
      id: groupId
    })
  },
  { id: "lag", head: "Lag", class: "number", value: ({ lag }) => lag, cell: (group) => lagText(group) },
  { id: "state", head: "State", value: ({ state }) => state, cell: GroupState },
  { id: "type", head: "Type", value: ({ type }) => type },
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
                  children: "Consumers of one group share the partitions of a topic. This command starts a group at the first record:"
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
          all.length === MAX_GROUPS2 && /* @__PURE__ */ jsxs("p", {
            class: "quiet",
            children: [
              "Only the first ",
              count(MAX_GROUPS2),
              " groups are shown; ",
              /* @__PURE__ */ jsx("code", {
                children: "sluice group list"
              }),
              " shows all."
            ]
          }),
          /* @__PURE__ */ jsx(Programs, {})
        ]
      })
    ]
  });
}

function ownerOf(group, topic, partition) {
  const owners = group.members.filter(({ assigned }) => assigned.some((one) => one.topic === topic && one.partitions.includes(partition)));
  return owners.length > 1 ? plural(owners.length, "member") : owners[0]?.clientId ?? UNKNOWN;
}
function Positions({ group }) {
  const rows = group.committed.map((place, index) => ({ ...place, end: group.ends[index] ?? null, lag: group.lags[index] ?? null })).sort((a, b) => a.topic === b.topic ? a.partition - b.partition : a.topic < b.topic ? -1 : 1);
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
          return ageMs === null ? "unknown; the record is older than the charts" : duration(ageMs);
        }
      },
      {
        head: group.type === "share" ? "Start offset" : "Position",
        class: "number",
        cell: ({ offset }) => count(offset)
      },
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
        children: "The committed offsets are kept, and the next member continues from them. You can reset them now."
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
      {
        head: "Member id",
        class: "wrap",
        cell: ({ memberId }) => /* @__PURE__ */ jsx("code", {
          class: "small",
          children: visible(memberId)
        })
      }
    ]
  });
}
function GroupBody({ group }) {
  const { groupId, members, assignor, coordinator } = group;
  return /* @__PURE__ */ jsxs("div", {
    class: "stack",
    children: [
      /* @__PURE__ */ jsx(Figures, {
        items: [
          { label: "Lag", value: lagText(group, compact), unit: "records" },
          { label: "Consumes", value: rate(latestRate(\`out:\${groupId}\`)) },
          { label: "Members", value: members.length },
          { label: "Assignor", value: assignor === "" ? UNKNOWN : visible(assignor), tone: "words" },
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
                children: groups.value !== null && /* @__PURE__ */ jsxs("p", {
                  class: "quiet",
                  children: [
                    "It may have been deleted, or its offsets may have expired. ",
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
      group.type === "share" && /* @__PURE__ */ jsx(Chip, {
        tone: "plain",
        children: "Share group"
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
          group.type === "share" && /* @__PURE__ */ jsx(DialogButton, {
            label: "Redrive dead letters",
            children: (close) => /* @__PURE__ */ jsx(RedriveGroup, {
              group,
              onClose: close
            })
          }),
          /* @__PURE__ */ jsx("button", {
            type: "button",
            class: "button changes",
            disabled: isBusy,
            onClick: () => dialog.value = "reset",
            children: "Move positions"
          }),
          /* @__PURE__ */ jsx("button", {
            type: "button",
            class: "button changes danger",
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
    effect: "The node shuts down cleanly (SIGTERM). It first moves its partition leaders to other brokers, so clients hardly notice.",
    isHarsh: false
  },
  start: {
    label: "Start",
    effect: "The node starts with its existing data, catches up, and joins the ISRs again.",
    isHarsh: false
  },
  restart: {
    label: "Restart",
    effect: "The node shuts down cleanly and starts again, as in a rolling upgrade.",
    isHarsh: false
  },
  kill: {
    label: "Kill",
    effect: "The node stops immediately (SIGKILL), as in a power failure. The partitions that it leads have no leader until the controller elects new leaders.",
    isHarsh: true
  },
  isolate: {
    label: "Isolate",
    effect: "The node loses its connections to the other nodes, but clients can still reach it. The controller fences it and elects new leaders. Writes to this node are rejected.",
    isHarsh: true
  },
  heal: { label: "Heal", effect: "Its connections to the other nodes work again.", isHarsh: false },
  fence: {
    label: "Freeze",
    effect: "The process is suspended (SIGSTOP), as in a very long pause. It sends no heartbeats, so the controller fences it.",
    isHarsh: true
  },
  unfence: {
    label: "Thaw",
    effect: "The process resumes, catches up, and rejoins the cluster.",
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
var REFRESH_MS3 = 1000;
function Laboratory() {
  const { answer, problem, askAgain } = useAnswer("/demo/nodes", {
    everyMs: REFRESH_MS3
  });
  const chosen = useSignal(null);
  return /* @__PURE__ */ jsxs(Fragment, {
    children: [
      /* @__PURE__ */ jsx(PageHead, {
        title: "Failure laboratory",
        lead: "This cluster is a demo on your machine: cause a failure and watch the result. Producers and consumers keep running."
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
  const cost = \`up \${duration(uptimeMs)}, \${Math.round(process.cpuPercent)} % of a core, \` + \`\${bytes(process.residentBytes)} of memory, maximum event loop delay \${duration(process.maxLoopDelayMs)}\`;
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
      children: "none"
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
      children: visible(transactionalId)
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
    const word = brokers.length === 1 ? "The broker is online" : \`All \${brokers.length} brokers are online\`;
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
  const isLagComplete = groupViews.value.every((group) => group.isLagComplete);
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
      { label: "Lag of all groups", value: lagText({ lag, isLagComplete }, compact) },
      { label: "Stored, one copy", value: bytes(stored) },
      ...now?.local ? [{ label: "Clients here", value: count(now.local.totals.connections) }] : []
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
      {
        head: "Group",
        cell: ({ groupId }) => /* @__PURE__ */ jsx(GroupLink, {
          id: groupId
        })
      },
      { head: "Lag", class: "number", cell: (group) => lagText(group) },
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
    aside: (node) => \`broker \${node}, including the wait for records\`,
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
  const hasNode = layout.value?.nodeId !== -1 && pulse.value?.isQuorumHidden !== true;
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
              charts.slice(0, hasNode ? undefined : 1).map(({ aside, ...chart }) => /* @__PURE__ */ jsx(Panel, {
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
          hasNode && /* @__PURE__ */ jsx(NodePanel, {})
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
        "Remote storage is failing; segments that are not copied yet stay on the local disk: ",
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
        children: "No active controller responds. The current leaders keep serving their partitions. Leader elections and metadata changes are not possible until a majority of the voters is online again."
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
      { head: "Highest lag", class: "number", cell: ({ lags }) => count(Math.max(0, ...lags)) },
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
  const isHidden = pulse.value?.isQuorumHidden === true;
  const others = (quorum?.replicas ?? []).filter(({ id }) => id !== quorum?.leaderId);
  return /* @__PURE__ */ jsxs(Fragment, {
    children: [
      /* @__PURE__ */ jsx(PageHead, {
        title: "Quorum and replication",
        lead: "A majority of the voters commits the metadata log (KRaft). Followers replicate each partition from its leader."
      }),
      /* @__PURE__ */ jsxs("div", {
        class: "stack",
        children: [
          /* @__PURE__ */ jsx(Figures, {
            items: [
              {
                label: "Leader",
                value: isHidden ? "not visible" : quorum === null ? "none" : \`Node \${quorum.leaderId}\`,
                tone: quorum || isHidden ? undefined : "bad"
              },
              { label: "Epoch", value: count(quorum?.leaderEpoch) },
              { label: "High watermark", value: count(quorum?.highWatermark) },
              ...pulse.value?.metadataOffset === -1 ? [] : [{ label: "Applied here", value: count(pulse.value?.metadataOffset) }]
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


var MAX_WRITERS = 200;
function Readers({ topic }) {
  const rows = groupViews.value.flatMap(({ groupId, state, members, committed, lags }) => {
    const own = lags.filter((_, index) => committed[index].topic === topic);
    const reading = members.filter(({ assigned }) => assigned.some((one) => one.topic === topic)).length;
    return own.length + reading === 0 ? [] : [{ groupId, state, reading, lag: totalLag(own), isLagComplete: isLagComplete(own) }];
  });
  if (rows.length === 0)
    return /* @__PURE__ */ jsx(Empty, {
      title: "No group reads this topic"
    });
  return /* @__PURE__ */ jsx(ColumnTable, {
    label: "Readers",
    rows,
    keyOf: ({ groupId }) => groupId,
    columns: [
      {
        head: "Group",
        cell: ({ groupId }) => /* @__PURE__ */ jsx(GroupLink, {
          id: groupId
        })
      },
      { head: "Lag", class: "number", cell: (group) => lagText(group) },
      { head: "State", cell: GroupState },
      { head: "Members", class: "number", cell: ({ reading }) => reading },
      {
        head: "Consumes",
        class: "number",
        cell: ({ groupId }) => rate(latestRate(\`out:\${topic}>\${groupId}\`))
      }
    ]
  });
}
function Writers({ producers }) {
  const rows = [...Map.groupBy(producers, ({ producerId }) => printExact(producerId))].map(([id, all]) => ({
    id,
    partitions: all.map(({ partition }) => partition).join(", "),
    lastMs: Math.max(...all.map(({ lastTimestamp }) => Number(plainNumber(lastTimestamp)))),
    isOpen: all.some(({ transactionStartOffset }) => transactionStartOffset !== null)
  })).sort((a, b) => b.lastMs - a.lastMs);
  if (rows.length === 0)
    return /* @__PURE__ */ jsx(Empty, {
      title: "No known producer has written to this topic"
    });
  return /* @__PURE__ */ jsx(ColumnTable, {
    label: "Writers",
    rows: rows.slice(0, MAX_WRITERS),
    keyOf: ({ id }) => id,
    columns: [
      { head: "Producer id", cell: ({ id }) => id },
      { head: "Last record", cell: ({ lastMs }) => timestamp(lastMs) },
      { head: "Partitions", class: "wrap", cell: ({ partitions }) => partitions },
      { head: "Transaction", cell: ({ isOpen }) => isOpen ? "open" : "" }
    ]
  });
}
function TopicClients({ topic }) {
  const producers = useAnswer(path("topics", topic, "producers"), {
    everyMs: 5000
  });
  return /* @__PURE__ */ jsxs("div", {
    class: "stack",
    children: [
      /* @__PURE__ */ jsx(Panel, {
        title: "Readers",
        flush: true,
        aside: /* @__PURE__ */ jsx("a", {
          href: hrefOf(["access", "check"], { resource: \`topic:\${topic}\` }),
          children: "who may use this topic"
        }),
        children: /* @__PURE__ */ jsx(Readers, {
          topic
        })
      }),
      /* @__PURE__ */ jsx(Loaded, {
        of: producers,
        children: (answer) => /* @__PURE__ */ jsx(Panel, {
          title: "Writers",
          flush: true,
          aside: \`the latest \${MAX_WRITERS}; brokers track only idempotent and transactional producers\`,
          children: /* @__PURE__ */ jsx(Writers, {
            ...answer
          })
        })
      })
    ]
  });
}
var limits = [["latest", "all records"], ["time", "records before a time"], [
  "offset",
  "records before an offset"
], ["tail", "all but the last records"]];
function TrimDialog({ topic, partitions, onClose }) {
  const [kind, limit, partition, typed] = [useSignal("latest"), useSignal(""), useSignal(""), useSignal("")];
  const positions = {
    latest: () => "latest",
    time: () => \`@\${new Date(limit.value).getTime()}\`,
    offset: () => limit.value,
    tail: () => \`-\${limit.value}\`
  };
  const trim = async () => {
    const only = partition.value === "" ? {} : { partitions: [Number(partition.value)] };
    await request("POST", path("topics", topic, "trim"), { before: positions[kind.value](), ...only });
  };
  const numbers = Array.from({ length: partitions }, (_, index) => [String(index), String(index)]);
  return /* @__PURE__ */ jsxs(FormDialog, {
    title: "Trim this topic",
    action: "Delete records",
    danger: true,
    ready: typed.value === topic && (kind.value === "latest" || limit.value !== ""),
    onSubmit: trim,
    onClose,
    children: [
      /* @__PURE__ */ jsx("p", {
        children: "The records are deleted permanently. The topic is kept, and offsets do not change."
      }),
      /* @__PURE__ */ jsx(Choice, {
        label: "Delete",
        value: kind,
        options: limits
      }),
      kind.value === "time" && /* @__PURE__ */ jsx(TextField, {
        label: "Time",
        type: "datetime-local",
        value: limit
      }),
      (kind.value === "offset" || kind.value === "tail") && /* @__PURE__ */ jsx(TextField, {
        label: kind.value === "offset" ? "First offset to keep" : "Records to keep in each partition",
        type: "number",
        min: 0,
        value: limit
      }),
      /* @__PURE__ */ jsx(Choice, {
        label: "Partition",
        value: partition,
        options: [["", "all"], ...numbers]
      }),
      /* @__PURE__ */ jsx(TextField, {
        label: \`Type \${topic} to confirm\`,
        value: typed
      })
    ]
  });
}
function CloneDialog({ topic, onClose }) {
  const to = useSignal(\`\${topic}-copy\`);
  const clone = () => request("POST", path("topics", topic, "clone"), { to: to.value }).then(() => goTo(["topics", to.value]));
  return /* @__PURE__ */ jsxs(FormDialog, {
    title: "Clone this topic",
    action: "Create",
    ready: to.value !== "",
    onSubmit: clone,
    onClose,
    children: [
      /* @__PURE__ */ jsx("p", {
        children: 'The new topic gets the same partitions, replicas and configs. To copy records, use "Send all matches again" under Records.'
      }),
      /* @__PURE__ */ jsx(TextField, {
        label: "Name",
        value: to
      })
    ]
  });
}

function HeaderFields({ headers }) {
  const change = (at, part, text) => headers.value = headers.value.map((one, index) => {
    const field = part === "value" && one.valueBase64 !== undefined ? "valueBase64" : part;
    return index === at ? { ...one, [field]: text } : one;
  });
  return /* @__PURE__ */ jsxs("fieldset", {
    class: "field",
    children: [
      /* @__PURE__ */ jsx("legend", {
        class: "label",
        children: "Headers"
      }),
      headers.value.map(({ key, value, valueBase64 }, index) => /* @__PURE__ */ jsxs("div", {
        class: "header-row",
        children: [
          ["key", "value"].map((part) => /* @__PURE__ */ jsx("input", {
            class: "input mono",
            autocomplete: "off",
            spellcheck: false,
            "aria-label": \`\${part === "key" ? "Name" : "Value"} of header \${index + 1}\`,
            placeholder: part === "key" ? "name" : "value",
            value: part === "key" ? key : value ?? valueBase64 ?? "",
            title: part === "value" && valueBase64 !== undefined ? "Base64" : undefined,
            onInput: (event) => change(index, part, event.currentTarget.value)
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
  const { answer: subjects } = useAnswer(hasRegistry.value ? \`/subjects?\${new URLSearchParams({ subjectPrefix: subject })}\` : null);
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



function cellOf(text) {
  const isFormula = /^(\\s*[=+\\-@]|[\\t\\r\\n])/.test(text) && !/^-\\d+(\\.\\d+)?$/.test(text);
  return /^[\\d.-]*$/.test(text) && !isFormula ? text : \`"\${isFormula ? "'" : ""}\${text.replaceAll('"', '""')}"\`;
}
var LAST_COLUMNS = ["headers", "keyFormat", "valueFormat", "transaction"];
var rowOf = (cells) => \`\${cells.map(cellOf).join(",")}\\r
\`;
function cellsOf(record, part) {
  const [decoded, base64, text = null] = [decodedOf(record, part), record[\`\${part}Base64\`], record[part]];
  if (decoded !== undefined)
    return { text: decoded, format: "decoded" };
  if (base64 !== undefined)
    return { text: base64, format: "base64" };
  return text === null ? { text: "", format: "null" } : { text, format: "text" };
}
var exportFormats = {
  jsonl: { mediaType: "application/x-ndjson", head: () => "", line: (record) => \`\${printExact(record)}
\` },
  csv: {
    mediaType: "text/csv",
    head: (columns) => \`\\uFEFF\${rowOf(["partition", "offset", "timestamp", "key", ...columns, "value", ...LAST_COLUMNS])}\`,
    line(json, columns) {
      const record = storedRecord(json);
      const [key, value] = [cellsOf(record, "key"), cellsOf(record, "value")];
      return rowOf([
        ...[record.partition, record.offset, record.timestamp].map(String),
        key.text,
        ...columns.map((path) => fieldOf(record, path)),
        value.text,
        record.headers.length === 0 ? "" : printExact(record.headers),
        key.format,
        value.format,
        record.transaction ?? ""
      ]);
    }
  }
};

function useTarget(topic) {
  return { cluster: useSignal(""), topic: useSignal(topic) };
}
function TargetFields2({ target: { cluster, topic } }) {
  const { answer, problem } = useAnswer(\`/\${cluster.value}topics\`);
  const names = answer?.topics.map(({ name }) => name);
  if (names !== undefined && topic.value !== "" && !names.includes(topic.value))
    topic.value = "";
  const { cluster: own, clusters = [] } = session.value.remote ?? {};
  return /* @__PURE__ */ jsxs(Fragment, {
    children: [
      clusters.length > 1 && /* @__PURE__ */ jsx(Choice, {
        label: "To cluster",
        value: cluster,
        options: clusters.map(({ name, href }) => [name === own ? "" : href, name]),
        hint: cluster.value === "" ? undefined : "Schema ids are copied unchanged; they must exist in the registry of the target cluster."
      }),
      /* @__PURE__ */ jsx(Choice, {
        label: "To topic",
        value: topic,
        options: [["", "choose one"], ...(names ?? [topic.value]).map((name) => [name, name])]
      }),
      problem !== null && /* @__PURE__ */ jsx(Note, {
        tone: "bad",
        children: problem
      })
    ]
  });
}
function copyOf({ key, keyBase64, value, valueBase64, headers }) {
  return { key, keyBase64, value, valueBase64, headers };
}
async function sendRecords(to, records) {
  const address = \`/\${to.cluster}\${path("topics", to.topic, "produce").slice(1)}\`;
  const answer = await request("POST", address, {
    records
  });
  const refused = answer.records.filter(({ problem }) => problem !== undefined);
  if (refused.length === 0)
    return records.length;
  throw new Error(\`\${refused.length} of \${records.length} records were refused: \${refused[0].problem.detail}\`);
}
function usePart(record, part) {
  const schema = record[\`\${part}Schema\`];
  const base64 = record[\`\${part}Base64\`];
  const original = (schema && decodedOf(record, part)) ?? base64 ?? record[part] ?? "";
  const text = useSignal(original);
  const isEdited = text.value !== original;
  return {
    text,
    hint: schema ? \`JSON, written with schema \${schema.id}\` : base64 === undefined ? undefined : "Base64",
    staleHeader: isEdited && schema ? \`__\${part}_schema_id\` : null,
    changes() {
      if (!isEdited)
        return {};
      if (!schema)
        return { [base64 === undefined ? part : \`\${part}Base64\`]: text.value };
      return {
        [part]: jsonOf(text.value),
        [\`\${part}Base64\`]: undefined,
        [\`\${part}Schema\`]: { id: schema.id }
      };
    }
  };
}
function SendAgainDialog({ record, onClose }) {
  const target = useTarget(record.topic);
  const [key, value] = [usePart(record, "key"), usePart(record, "value")];
  const headers = useSignal(record.headers);
  const sentTo = useSignal(null);
  const send = async () => {
    const kept = headers.value.filter((one) => one.key !== key.staleHeader && one.key !== value.staleHeader);
    const to = { cluster: target.cluster.value, topic: target.topic.value };
    await sendRecords(to, [{ ...copyOf(record), ...key.changes(), ...value.changes(), headers: kept }]);
    sentTo.value = to.topic;
    return "stay";
  };
  return /* @__PURE__ */ jsxs(FormDialog, {
    title: "Send this record again",
    action: "Send",
    ready: target.topic.value !== "",
    closing: sentTo.value === null ? "Cancel" : "Close",
    onSubmit: send,
    onClose,
    children: [
      /* @__PURE__ */ jsx(TargetFields2, {
        target
      }),
      /* @__PURE__ */ jsx(TextArea, {
        label: "Key",
        value: key.text,
        hint: key.hint,
        class: "short",
        placeholder: record.key === null ? "null" : ""
      }),
      /* @__PURE__ */ jsx(TextArea, {
        label: "Value",
        value: value.text,
        hint: value.hint,
        placeholder: record.value === null ? "null" : ""
      }),
      /* @__PURE__ */ jsx(HeaderFields, {
        headers
      }),
      sentTo.value !== null && /* @__PURE__ */ jsxs(Note, {
        tone: "good",
        children: [
          "Sent to ",
          sentTo.value,
          "."
        ]
      })
    ]
  });
}

var MAX_EXPORT_LENGTH = 1e9;
var REQUEST_LENGTH = 250000;
function useAllMatches(search, isolation) {
  const stop = useMemo(() => new AbortController, []);
  useEffect(() => () => stop.abort(), []);
  const status = useSignal("");
  const forEach = async (take) => {
    let matches = 0;
    for await (const { records, progress } of search.allMatches(isolation, stop.signal)) {
      await take(records, stop.signal);
      matches += records.length;
      status.value = \`\${plural(matches, "match", "matches")}; read \${count(progress.covered)} of \${count(progress.total)}\`;
    }
  };
  return { forEach, status: /* @__PURE__ */ jsx("p", {
    class: "quiet",
    role: "status",
    children: status.value
  }) };
}
function Conditions({ search: { isEdited, conditions, topic } }) {
  if (isEdited)
    return /* @__PURE__ */ jsx(Note, {
      tone: "bad",
      children: "The search form has changed. Cancel, and press Search first."
    });
  if (conditions.length === 0)
    return /* @__PURE__ */ jsxs("p", {
      children: [
        "The search has no filter: all records of ",
        topic,
        " match."
      ]
    });
  return /* @__PURE__ */ jsx("pre", {
    children: conditions.map(([name, text]) => \`\${name}: \${text}\`).join(\`
\`)
  });
}
function ExportDialog({ search, columns, onClose }) {
  const ending = useSignal("jsonl");
  const { forEach, status } = useAllMatches(search, "read_uncommitted");
  const save = async () => {
    const name = \`\${search.topic}.\${ending.value}\`;
    const { mediaType, head, line } = exportFormats[ending.value];
    const parts = [new Blob([head(columns)])];
    let length = 0;
    await forEach((records) => {
      const text = records.map((record) => line(record, columns)).join("");
      if ((length += text.length) > MAX_EXPORT_LENGTH) {
        throw new Error("The export is larger than 1 GB; use sluice consume --filter.");
      }
      parts.push(new Blob([text]));
    });
    const href = URL.createObjectURL(new Blob(parts, { type: mediaType }));
    Object.assign(document.createElement("a"), { href, download: name }).click();
    setTimeout(() => URL.revokeObjectURL(href), 60000);
  };
  return /* @__PURE__ */ jsxs(FormDialog, {
    title: "Export all matches",
    action: "Export",
    ready: !search.isEdited,
    onSubmit: save,
    onClose,
    children: [
      /* @__PURE__ */ jsx(Conditions, {
        search
      }),
      /* @__PURE__ */ jsx(Choice, {
        label: "Format",
        value: ending,
        options: [["jsonl", "JSON lines"], ["csv", "CSV"]],
        hint: ending.value === "csv" ? "Includes your columns. An apostrophe is added before text that looks like a spreadsheet formula." : "Keeps the exact bytes. You can import the file with sluice produce --format json."
      }),
      status
    ]
  });
}
function SendAllDialog({ search, onClose }) {
  const target = useTarget("");
  const { forEach, status } = useAllMatches(search, "read_committed");
  const sent = useSignal(null);
  const send = async () => {
    const to = { cluster: target.cluster.value, topic: target.topic.value };
    let stored = 0;
    await forEach(async (records, stop) => {
      const copies = records.map(storedRecord).map(copyOf);
      while (copies.length > 0 && !stop.aborted) {
        let length = 0;
        const beyond = copies.findIndex((one) => (length += printExact(one).length) > REQUEST_LENGTH);
        stored += await sendRecords(to, copies.splice(0, beyond < 0 ? copies.length : Math.max(1, beyond)));
      }
    }).catch((error) => {
      throw new Error(\`Stopped after \${plural(stored, "record")}: \${messageOf(error)}\`);
    });
    sent.value = stored;
    return "stay";
  };
  return /* @__PURE__ */ jsxs(FormDialog, {
    title: "Send all matches again",
    action: "Send",
    ready: !search.isEdited && target.topic.value !== "" && sent.value === null,
    closing: sent.value === null ? "Cancel" : "Close",
    onSubmit: send,
    onClose,
    children: [
      /* @__PURE__ */ jsx(Conditions, {
        search
      }),
      /* @__PURE__ */ jsx("p", {
        children: "Every match is sent with its key, value and headers, and a new timestamp. Aborted records are skipped, and each partition is read up to its first open transaction."
      }),
      /* @__PURE__ */ jsx(TargetFields2, {
        target
      }),
      status,
      sent.value !== null && /* @__PURE__ */ jsxs(Note, {
        tone: "good",
        children: [
          "Sent ",
          plural(sent.value, "record"),
          "."
        ]
      })
    ]
  });
}


var MAX_KEPT = 200;
var UPDATE_INTERVAL_MS = 250;
function followTopic({ topic, terms, onRecords, onProblem }, stop) {
  const source = new EventSource(here(\`\${path("topics", topic)}/stream?\${new URLSearchParams(terms)}\`));
  const newest = [];
  let count = 0;
  let timer;
  stop.addEventListener("abort", () => {
    clearTimeout(timer);
    source.close();
  });
  source.addEventListener("record", (event) => {
    count++;
    newest.unshift(storedRecord(parseExact(event.data)));
    if (newest.length > MAX_KEPT)
      newest.pop();
    timer ??= setTimeout(() => {
      timer = undefined;
      onRecords([...newest], count);
    }, UPDATE_INTERVAL_MS);
  });
  source.addEventListener("problem", (event) => {
    source.close();
    onProblem(JSON.parse(event.data).detail);
  });
  source.onerror = () => {
    if (source.readyState === EventSource.CLOSED) {
      onProblem("The server refused to stream new records of this topic.");
    }
  };
}

var PAGE = 50;
var BULK_PAGE = 2000;
var MAX_DRAWN = 500;
var ALL2 = "all";
var FOLLOW = "follow";
var NEWEST = "newest";
var TERMS = ["key", "value", "filter", "keyAs", "valueAs"];

class SearchSteps {
  progress = null;
  #address;
  #query;
  constructor(topic, query) {
    this.#address = path("topics", topic, "records");
    this.#query = { ...query, scan: "1000000" };
  }
  async next(limit, stop) {
    const address = \`\${this.#address}?\${new URLSearchParams({ ...this.#query, limit: String(limit) })}\`;
    const { records, continuation, remaining, isDone, ...step } = await request("GET", address, undefined, stop);
    const { total, scanned } = this.progress ?? { total: step.total, scanned: 0 };
    this.progress = { scanned: scanned + step.scanned, covered: total - remaining, total, isDone };
    if (continuation !== undefined)
      this.#query = { ...this.#query, continuation };
    return records;
  }
}
var byTime = (a, b) => Number(a.timestamp > b.timestamp) - Number(a.timestamp < b.timestamp) || a.partition - b.partition || a.offset - b.offset;
function msOf(local) {
  const ms = new Date(local).getTime();
  return Number.isNaN(ms) ? null : Math.max(0, ms);
}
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
  until = signal4("");
  key = signal4("");
  value = signal4("");
  filter = signal4("");
  keyAs = signal4("");
  valueAs = signal4("");
  found = signal4([]);
  firstDrawn = signal4(0);
  progress = signal4(null);
  arrived = signal4(null);
  isBusy = signal4(false);
  problem = signal4(null);
  topic;
  #query = {};
  #steps = null;
  #page = PAGE;
  #stop = new AbortController;
  constructor(topic, query) {
    this.topic = topic;
    for (const name of [...TERMS, "partition", "from", "offset"]) {
      this[name].value = query.get(name) ?? this[name].value;
    }
    for (const name of ["time", "until"])
      this[name].value = localTime(query.get(name));
  }
  get inAddress() {
    const { from: { value: from }, partition } = this;
    const utc = (ms) => ms === null ? null : new Date(ms).toISOString();
    return {
      partition: partition.value === ALL2 ? null : partition.value,
      from: from === NEWEST ? null : from,
      offset: from === "offset" ? this.offset.value : null,
      time: from === "time" ? utc(msOf(this.time.value)) : null,
      until: from === "time" ? utc(msOf(this.until.value)) : null,
      ...Object.fromEntries(TERMS.map((name) => [name, this[name].value || null]))
    };
  }
  get conditions() {
    const { order: _, ignoreCase: __, ...conditions } = this.#query;
    return Object.entries(conditions);
  }
  get isEdited() {
    return JSON.stringify({ ...this.#terms, ...this.#range }) !== JSON.stringify(this.#query);
  }
  async start(partitions) {
    this.stop();
    const terms = this.#terms;
    const isFollowing = this.from.value === FOLLOW;
    batch2(() => {
      this.found.value = [];
      this.firstDrawn.value = 0;
      this.progress.value = null;
      this.arrived.value = isFollowing ? 0 : null;
    });
    this.#query = { ...terms, ...this.#range };
    this.#page = Math.min(BULK_PAGE, Math.max(PAGE, this.partition.value === ALL2 ? partitions : 0));
    this.#steps = isFollowing ? null : new SearchSteps(this.topic, this.#query);
    await (isFollowing ? this.#run((stop) => this.#follow(terms, stop)) : this.resume());
  }
  resume() {
    const steps = this.#steps;
    const sign = this.#query["order"] === NEWEST ? -1 : 1;
    return this.#run(async (stop) => {
      for (let missing = this.#page;missing > 0 && steps.progress?.isDone !== true; ) {
        const records = await steps.next(missing, stop);
        if (steps !== this.#steps)
          return;
        missing -= records.length;
        batch2(() => {
          this.progress.value = steps.progress;
          if (records.length === 0)
            return;
          this.found.value = [...this.found.value, ...records.map(storedRecord)].sort((a, b) => sign * byTime(a, b));
        });
      }
    });
  }
  drawFrom(index) {
    this.firstDrawn.value = Math.max(0, Math.min(index, this.found.value.length - MAX_DRAWN));
  }
  stop() {
    this.#stop.abort();
    this.isBusy.value = false;
  }
  async* allMatches(isolation, stop) {
    const steps = new SearchSteps(this.topic, { ...this.#query, order: "partition", isolation });
    while (steps.progress?.isDone !== true) {
      yield { records: await steps.next(BULK_PAGE, stop), progress: steps.progress };
    }
  }
  async#run(work) {
    const { signal } = this.#stop = new AbortController;
    this.isBusy.value = true;
    this.problem.value = null;
    try {
      await work(signal);
    } catch (error) {
      if (!signal.aborted)
        this.problem.value = messageOf(error);
    } finally {
      if (this.#stop.signal === signal)
        this.isBusy.value = false;
    }
  }
  async#follow(terms, stop) {
    await new SearchSteps(this.topic, { ...terms, from: "latest" }).next(1, stop);
    await new Promise((resolve, reject) => {
      stop.addEventListener("abort", resolve);
      const onRecords = (newest, count) => batch2(() => [this.found.value, this.arrived.value] = [newest, count]);
      followTopic({ topic: this.topic, terms, onRecords, onProblem: (reason) => reject(new Error(reason)) }, stop);
    });
  }
  get #terms() {
    const { value: partition } = this.partition;
    const terms = TERMS.filter((name) => this[name].value !== "").map((name) => [name, this[name].value]);
    return { ...Object.fromEntries(terms), ignoreCase: "true", ...partition !== ALL2 && { partition } };
  }
  get #range() {
    const { value: from } = this.from;
    if (from === NEWEST)
      return { order: NEWEST };
    if (from !== "time") {
      return { order: "oldest", from: from === "offset" ? this.offset.value || "0" : "earliest" };
    }
    const [since, until] = [msOf(this.time.value), msOf(this.until.value)];
    return {
      order: "oldest",
      ...since !== null && { since: String(since) },
      ...until !== null && { until: String(until) }
    };
  }
}

var PREVIEW = 160;
var transactionNotes = {
  aborted: "The transaction of this record was aborted. Consumers with read_committed skip the record.",
  pending: "This record is in or after an open transaction. Consumers with read_committed cannot read it yet."
};
function preview(text) {
  return visibleLines((text ?? "null").slice(0, PREVIEW).replaceAll(\`\\r
\`, \`
\`));
}
function isForRow(event) {
  const isMarking = getSelection()?.isCollapsed === false;
  return !isMarking && event.target.closest("button, a") === null;
}
function linkTo2({ partition, offset }) {
  const query = { partition: String(partition), from: "offset", offset: String(offset) };
  return hrefOf(route.value.path, query);
}
function RecordRows({ record, paths }) {
  const isSending = useSignal(false);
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
            children: preview(textOf(record, "key"))
          }),
          paths.map((path) => /* @__PURE__ */ jsx("td", {
            class: "mono clip",
            "data-field": path,
            children: preview(fieldOf(record, path))
          }, path)),
          /* @__PURE__ */ jsxs("td", {
            class: "mono clip value",
            children: [
              record.transaction && /* @__PURE__ */ jsxs(Fragment, {
                children: [
                  /* @__PURE__ */ jsx(Chip, {
                    tone: "warn",
                    children: record.transaction
                  }),
                  " "
                ]
              }),
              preview(textOf(record, "value"))
            ]
          })
        ]
      }),
      open.value && /* @__PURE__ */ jsx("tr", {
        class: "detail",
        children: /* @__PURE__ */ jsx("td", {
          colSpan: 6 + paths.length,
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
                    href: linkTo2(record),
                    children: "link to this record"
                  })
                ]
              }),
              record.transaction && /* @__PURE__ */ jsx(Note, {
                tone: "warn",
                children: transactionNotes[record.transaction]
              }),
              /* @__PURE__ */ jsx("div", {
                class: "changes",
                children: /* @__PURE__ */ jsx("button", {
                  type: "button",
                  class: "button compact",
                  onClick: () => isSending.value = true,
                  children: "Send again"
                })
              }),
              isSending.value && /* @__PURE__ */ jsx(SendAgainDialog, {
                record,
                onClose: () => isSending.value = false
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
  { head: "Key" }
];
function CachedRows({ record, columns }) {
  return useMemo(() => /* @__PURE__ */ jsx(RecordRows, {
    record,
    paths: columnsIn(columns)
  }), [record, columns]);
}
function RecordTable({ records, columns }) {
  const fields = columnsIn(columns).map((head) => ({ head }));
  return /* @__PURE__ */ jsx(Table, {
    label: "Records",
    class: "records",
    heads: headsOf([...heads, ...fields, { head: "Value" }]),
    children: records.map((record) => /* @__PURE__ */ jsx(CachedRows, {
      record,
      columns
    }, \`\${record.partition}/\${record.offset}\`))
  });
}

var beginnings2 = [
  ["newest", "the newest"],
  ["earliest", "the oldest"],
  ["offset", "an offset"],
  ["time", "a time"],
  [FOLLOW, "new records"]
];
var types = [
  ["", "written"],
  ...["long", "int", "short", "double", "uuid", "hex", "string"].map((type) => [type, type])
];
function SearchForm({ search, topic, columns }) {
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
      from.value === "time" && /* @__PURE__ */ jsx(TextField, {
        label: "Until",
        type: "datetime-local",
        value: search.until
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
      /* @__PURE__ */ jsx(TextField, {
        label: "Filter",
        type: "search",
        value: search.filter,
        class: "widest mono",
        placeholder: 'value.total > 100 && key.startsWith("eu-")'
      }),
      /* @__PURE__ */ jsx(TextField, {
        label: "Columns",
        value: columns,
        class: "grow mono",
        placeholder: "value.total, headers.trace"
      }),
      /* @__PURE__ */ jsx("button", {
        type: "submit",
        class: "button main-action",
        children: from.value === FOLLOW ? "Follow" : "Search"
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
function statusOf({ found, progress: { value: progress }, arrived, isBusy }) {
  if (arrived.value !== null) {
    return \`\${plural(found.value.length, "record")} shown, \${count(arrived.value)} arrived\`;
  }
  if (progress === null)
    return isBusy.value ? "Searching" : "";
  const matches = plural(found.value.length, "match", "matches");
  if (progress.isDone)
    return \`\${matches}; read all \${plural(progress.scanned, "record")}\`;
  return \`\${isBusy.value ? "Searching: " : ""}\${matches}; read \${count(progress.covered)} of \${count(progress.total)}\`;
}
function Nothing({ search: { isBusy, arrived, progress, problem, topic } }) {
  if (isBusy.value) {
    return /* @__PURE__ */ jsx(Empty, {
      title: arrived.value === null ? "Searching" : "Waiting for the next record"
    });
  }
  if (problem.value !== null || progress.value?.isDone !== true)
    return /* @__PURE__ */ jsx(Empty, {
      title: "No match so far"
    });
  if (progress.value.scanned > 0) {
    return /* @__PURE__ */ jsx(Empty, {
      title: "Nothing matches",
      children: /* @__PURE__ */ jsxs("p", {
        class: "quiet",
        children: [
          "See ",
          /* @__PURE__ */ jsx("a", {
            href: hrefOf(["manual", "searching"]),
            children: "how to write filters"
          }),
          "."
        ]
      })
    });
  }
  return /* @__PURE__ */ jsx(Empty, {
    title: "No records here",
    children: /* @__PURE__ */ jsx("pre", {
      children: \`echo '{"hello":"world"}' | sluice produce \${topic}\`
    })
  });
}
function Pager({ search }) {
  const [first, total] = [search.firstDrawn.value, search.found.value.length];
  if (total <= MAX_DRAWN)
    return null;
  return /* @__PURE__ */ jsxs("div", {
    class: "more actions",
    children: [
      /* @__PURE__ */ jsxs("span", {
        class: "quiet",
        role: "status",
        children: [
          "Matches ",
          count(first + 1),
          " to ",
          count(first + MAX_DRAWN),
          " are shown."
        ]
      }),
      /* @__PURE__ */ jsx("button", {
        type: "button",
        class: "button",
        disabled: first === 0,
        onClick: () => search.drawFrom(first - MAX_DRAWN),
        children: "Previous matches"
      }),
      /* @__PURE__ */ jsx("button", {
        type: "button",
        class: "button",
        disabled: first + MAX_DRAWN >= total,
        onClick: () => search.drawFrom(first + MAX_DRAWN),
        children: "Next matches"
      })
    ]
  });
}
function Records({ topic }) {
  const search = useMemo(() => new RecordSearch(topic.name, route.peek().query), []);
  useEffect(() => {
    search.start(topic.partitions.length);
    return () => search.stop();
  }, []);
  const columns = useAddress("columns");
  const dialog = useSignal(null);
  const close = () => dialog.value = null;
  const { found: { value: found }, progress: { value: progress }, firstDrawn: { value: first } } = search;
  return /* @__PURE__ */ jsxs("div", {
    class: "stack",
    children: [
      /* @__PURE__ */ jsx(SearchForm, {
        search,
        topic,
        columns
      }),
      search.problem.value !== null && /* @__PURE__ */ jsx(Note, {
        tone: "bad",
        children: search.problem.value
      }),
      dialog.value === "export" && /* @__PURE__ */ jsx(ExportDialog, {
        search,
        columns: columnsIn(columns.value),
        onClose: close
      }),
      dialog.value === "send" && /* @__PURE__ */ jsx(SendAllDialog, {
        search,
        onClose: close
      }),
      /* @__PURE__ */ jsxs(Panel, {
        title: "Records",
        flush: true,
        aside: /* @__PURE__ */ jsx("span", {
          role: search.arrived.value === null ? "status" : undefined,
          children: statusOf(search)
        }),
        children: [
          /* @__PURE__ */ jsx(Pager, {
            search
          }),
          found.length > 0 ? /* @__PURE__ */ jsx(RecordTable, {
            records: found.slice(first, first + MAX_DRAWN),
            columns: columns.value
          }) : /* @__PURE__ */ jsx(Nothing, {
            search
          }),
          progress !== null && /* @__PURE__ */ jsxs("div", {
            class: "more actions",
            children: [
              !search.isBusy.value && !progress.isDone && /* @__PURE__ */ jsx("button", {
                type: "button",
                class: "button",
                onClick: () => void search.resume().then(() => search.drawFrom(Infinity)),
                children: "Continue the search"
              }),
              found.length > 0 && /* @__PURE__ */ jsxs(Fragment, {
                children: [
                  /* @__PURE__ */ jsx("button", {
                    type: "button",
                    class: "button",
                    onClick: () => dialog.value = "export",
                    children: "Export all matches"
                  }),
                  /* @__PURE__ */ jsx("button", {
                    type: "button",
                    class: "button changes",
                    onClick: () => dialog.value = "send",
                    children: "Send all matches again"
                  })
                ]
              })
            ]
          })
        ]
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
      throw new Error(\`"\${line}" is not a config; expected name=value\`);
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
            hint: "Limits how many consumers of one group can read the topic in parallel"
          }),
          /* @__PURE__ */ jsx(TextField, {
            label: "Replicas",
            type: "number",
            min: 1,
            value: replicas,
            class: "grow",
            hint: live === 1 ? "One broker is online" : \`\${live} brokers are online\`
          })
        ]
      }),
      /* @__PURE__ */ jsx(TextArea, {
        label: "Configs",
        value: configs,
        placeholder: "retention.ms=86400000",
        hint: "One name=value per line; other configs keep their defaults"
      })
    ]
  });
}

var MAX_ROWS5 = 300;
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
          class: "button changes main-action",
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
              most: MAX_ROWS5
            })
          }),
          layout.value?.omittedTopics !== undefined && /* @__PURE__ */ jsxs("p", {
            class: "quiet",
            children: [
              "The cluster has too many partitions for this page: ",
              plural(layout.value.omittedTopics, "topic"),
              " ",
              "left out. ",
              /* @__PURE__ */ jsx("code", {
                children: "sluice topic list"
              }),
              " shows all."
            ]
          }),
          shown.length > MAX_ROWS5 && /* @__PURE__ */ jsxs("p", {
            class: "quiet",
            children: [
              "The first ",
              MAX_ROWS5,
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

var tabs2 = [["", "Partitions"], ["records", "Records"], ["clients", "Clients"], [
  "configs",
  "Configs"
]];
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
      ") are permanently deleted from every broker. A running producer may create the topic again."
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
            children: layout.value !== null && /* @__PURE__ */ jsx("p", {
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
            class: "button changes",
            onClick: () => dialog.value = "produce",
            children: "Send a record"
          }),
          !topic.isInternal && /* @__PURE__ */ jsxs(Fragment, {
            children: [
              /* @__PURE__ */ jsx(DialogButton, {
                label: "Clone",
                children: (close) => /* @__PURE__ */ jsx(CloneDialog, {
                  topic: name,
                  onClose: close
                })
              }),
              /* @__PURE__ */ jsx(DialogButton, {
                label: "Trim",
                children: (close) => /* @__PURE__ */ jsx(TrimDialog, {
                  topic: name,
                  partitions: topic.partitions.length,
                  onClose: close
                })
              })
            ]
          }),
          !topic.isInternal && /* @__PURE__ */ jsx("button", {
            type: "button",
            class: "button changes danger",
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
        items: tabs2.map(([id, label]) => ({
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
      tab === "clients" && /* @__PURE__ */ jsx(TopicClients, {
        topic: name
      }),
      tab === "configs" && /* @__PURE__ */ jsx(TopicConfigs, {
        topic
      }, name)
    ]
  });
}

var PAGES = [
  "",
  "brokers",
  "brokers/connections",
  "brokers/*",
  "topics",
  "topics/*",
  "topics/*/records",
  "topics/*/clients",
  "topics/*/configs",
  "groups",
  "groups/*",
  "schemas",
  "schemas/*",
  "programs",
  "programs/*",
  "access",
  "access/acls",
  "access/quotas",
  "access/check",
  "flow",
  "quorum",
  "manual",
  "manual/*",
  "laboratory"
];
function pageAt(path) {
  return PAGES.find((page) => {
    const parts = page === "" ? [] : page.split("/");
    return parts.length === path.length && parts.every((part, index) => part === "*" || part === path[index]);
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
var screens = {
  "": () => /* @__PURE__ */ jsx(Overview, {}),
  brokers: () => /* @__PURE__ */ jsx(Brokers, {}),
  "brokers/connections": () => /* @__PURE__ */ jsx(Connections, {}),
  "brokers/*": (id) => /* @__PURE__ */ jsx(Broker, {
    id
  }),
  topics: () => /* @__PURE__ */ jsx(Topics, {}),
  "topics/*": () => /* @__PURE__ */ jsx(Topic, {}),
  "topics/*/records": () => /* @__PURE__ */ jsx(Topic, {}),
  "topics/*/clients": () => /* @__PURE__ */ jsx(Topic, {}),
  "topics/*/configs": () => /* @__PURE__ */ jsx(Topic, {}),
  groups: () => /* @__PURE__ */ jsx(Groups, {}),
  "groups/*": () => /* @__PURE__ */ jsx(Group, {}),
  schemas: () => /* @__PURE__ */ jsx(Schemas, {}),
  "schemas/*": (subject) => /* @__PURE__ */ jsx(Subject, {
    subject
  }),
  programs: () => /* @__PURE__ */ jsx(ProgramList, {}),
  "programs/*": (name) => /* @__PURE__ */ jsx(ProgramPage, {
    name
  }),
  access: () => /* @__PURE__ */ jsx(Access, {}),
  "access/acls": (tab) => /* @__PURE__ */ jsx(Access, {
    tab
  }),
  "access/quotas": (tab) => /* @__PURE__ */ jsx(Access, {
    tab
  }),
  "access/check": (tab) => /* @__PURE__ */ jsx(Access, {
    tab
  }),
  flow: () => /* @__PURE__ */ jsx(Flow, {}),
  quorum: () => /* @__PURE__ */ jsx(Quorum, {}),
  manual: () => /* @__PURE__ */ jsx(Manual, {}),
  "manual/*": () => /* @__PURE__ */ jsx(Manual, {}),
  laboratory: () => session.value.demo ? /* @__PURE__ */ jsx(Laboratory, {}) : /* @__PURE__ */ jsx(Nowhere, {})
};
function Screen() {
  const { path } = route.value;
  const page = pageAt(path);
  return page === undefined ? /* @__PURE__ */ jsx(Nowhere, {}) : screens[page](path[1] ?? "");
}
function App() {
  return /* @__PURE__ */ jsx(Frame, {
    children: /* @__PURE__ */ jsx(Screen, {}, route.value.path.slice(0, 2).join("/"))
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
  --gold: var(--buncss-light, #935800) var(--buncss-dark, #f0b64e);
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

.remote {
  overflow-wrap: anywhere;
  margin-bottom: 16px;
}

.remote a[aria-current] {
  background: var(--accent-soft);
  border-color: var(--accent);
  color: var(--accent);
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
    overflow-x: auto;
    gap: 0;
  }

  .nav li {
    flex: 1 0 54px;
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

.field.widest {
  flex: 3 320px;
}

.field.short textarea {
  height: 36px;
  min-height: 36px;
}

.field.mono > label {
  font-family: var(--sans);
}

dialog {
  text-align: left;
  white-space: normal;
  overflow-wrap: anywhere;
}

.note, .page-head h1 {
  overflow-wrap: anywhere;
}

.read-only .changes {
  display: none;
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

.records tr.record > .clip[data-field]:before {
  content: none;
}

@media (max-width: 799px) {
  .records tr.record > .clip[data-field]:before {
    content: attr(data-field);
  }
}

.fold {
  color: var(--ink-2);
  cursor: pointer;
  background: none;
  border: 0;
  min-width: 24px;
  min-height: 24px;
  padding: 0;
}

.fold:before {
  content: "▸";
}

.fold[aria-expanded="true"]:before {
  content: "▾";
}

.prose td {
  white-space: normal;
  overflow-wrap: anywhere;
}

td.documentation {
  width: 40%;
  min-width: 280px;
}

.field.tall textarea {
  min-height: 300px;
}

.difference ins, .difference del {
  display: block;
  text-decoration: none;
}

.difference ins {
  background: var(--good-soft);
  color: var(--good);
}

.difference del {
  background: var(--bad-soft);
  color: var(--bad);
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
