# shellcheck shell=bash
# prometheus, start: the overview draws with Debian's dygraphs.

link=$(param page)/dygraphs
[[ -L $link ]] || change "link to dygraphs" ln -s /usr/share/javascript/dygraphs "$link"
