#!/bin/sh
# Compiles test binaries without optimisation, whatever the profile says for their package. Cargo has no
# setting for that. Tests spend their time in the libraries, and optimising them would take minutes.
case " $* " in
*" --test "*) exec "$@" -C opt-level=0 ;;
*) exec "$@" ;;
esac
