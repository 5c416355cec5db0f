name: Tools
description: Installs micromamba, which .ci/tools needs, and optionally some of its programs
inputs:
  programs:
    description: Programs to put on the PATH, as for `.ci/tools --programs`
    default: ""
runs:
  using: composite
  steps:
    - uses: mamba-org/setup-micromamba@v2
      with:
        micromamba-binary-path: ${{ runner.temp }}/micromamba/bin/micromamba
        init-shell: none
    - shell: bash
      env:
        PROGRAMS: ${{ inputs.programs }}
      run: |
        PATH=$RUNNER_TEMP/micromamba/bin:$PATH
        read -ra names <<<"$PROGRAMS"
        tools=$(.ci/tools --programs "${names[@]}")
        eval "$tools"
        echo "$PATH" >>"$GITHUB_PATH"
