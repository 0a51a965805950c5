#!/bin/sh
# Installs the executable of a release for this system, after checking it against the release's SHA256SUMS.
#
#     sh install.sh URL [DIRECTORY]
#
# URL is the folder with the files of the release. The copy of this script in a release knows it.
# DIRECTORY is /usr/local/bin for root, and ~/.local/bin for other users.
set -eu

release_url=""

fail() {
  echo "install.sh: $1" >&2
  exit 1
}

download() {
  if command -v curl >/dev/null; then
    curl --fail --silent --show-error --location --output "$work/$1" "$url/$1"
  elif command -v wget >/dev/null; then
    wget --quiet --output-document "$work/$1" "$url/$1"
  else
    fail "missing downloader; expected curl or wget"
  fi || fail "cannot download $url/$1"
}

checksum() {
  if command -v sha256sum >/dev/null; then sha256sum <"$1"; else shasum -a 256 <"$1"; fi | cut -d ' ' -f 1
}

# Nothing runs before the whole script has arrived through a pipe.
main() {
  url=${1:-$release_url}
  url=${url%/}
  [ -n "$url" ] || fail "missing URL; expected the folder with the files of a release"
  if [ "$(id -u)" = 0 ]; then folder=${2:-/usr/local/bin}; else folder=${2:-$HOME/.local/bin}; fi

  case "$(uname -s)" in
  Linux) system=linux ;;
  Darwin) system=darwin ;;
  *) fail "unsupported system $(uname -s); on Windows download $url/sluice-windows-x64.exe" ;;
  esac
  case "$(uname -m)" in
  x86_64 | amd64) file=sluice-$system-x64 ;;
  aarch64 | arm64) file=sluice-$system-arm64 ;;
  *) fail "unsupported processor $(uname -m); expected x86_64 or arm64" ;;
  esac
  # Alpine has musl in the place of glibc. Other systems may have musl beside it.
  if [ $system = linux ] && ! getconf GNU_LIBC_VERSION >/dev/null 2>&1 && ls /lib/ld-musl-* >/dev/null 2>&1; then
    file=$file-musl
  fi

  # A rename within the folder replaces an executable that is running, and never leaves half a file.
  mkdir -p "$folder" || fail "cannot create $folder"
  work=$(mktemp -d "$folder/.sluice-XXXXXX") || fail "cannot write to $folder"
  trap 'rm -rf "$work"' EXIT
  trap 'exit 1' HUP INT TERM
  download SHA256SUMS
  expected=$(tr -d '\r' <"$work/SHA256SUMS" | awk -v file="$file" '$2 == file { print $1 }')
  [ -n "$expected" ] || fail "$url/SHA256SUMS has no checksum for $file"
  download "$file"
  found=$(checksum "$work/$file")
  [ "$found" = "$expected" ] || fail "invalid checksum $found of $file; expected $expected"
  chmod 755 "$work/$file"
  version=$("$work/$file" --version) ||
    fail "$file does not run here; it needs SSE 4.2 on x64, macOS 13, and on Alpine the package libstdc++"
  mv -f "$work/$file" "$folder/sluice"

  echo "installed $version as $folder/sluice"
  case ":$PATH:" in
  *":$folder:"*) ;;
  *) echo "add $folder to your PATH" ;;
  esac
}

main "$@"
