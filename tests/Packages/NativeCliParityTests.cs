using Cavra.Actors.Testing.Facts;

namespace Cavra.Actors.Packages;

/// <summary>
/// The packages contain two builds of the CLI: <c>cavra</c>, compiled ahead of time, and the managed build that it launches for some
/// commands. Both must behave identically.
/// </summary>
[Collection(BuiltPackagesFixture.Name)]
public sealed class NativeCliParityTests(BuiltPackagesFixture packages)
{
    // Masks trace IDs, which differ per request, and times of day, which appear in heartbeats and some defaults.
    private const string CompareFunctionsScript = """
        cd /srv
        tar -xzf /mnt/cavra-*-linux-*.tar.gz
        lib=$(echo /srv/cavra-*/lib) commands=0 different=0
        say() {
          code=0
          "$@" >/tmp/out 2>/tmp/err </dev/null || code=$?
          echo "exit code $code"
          sed -e 's/trace [0-9a-f]*/trace/' -e 's/[0-9][0-9]:[0-9][0-9]:[0-9][0-9]/00:00:00/g' /tmp/out /tmp/err
        }
        same() {
          say "$lib/cavra" "$@" >/tmp/one
          say "$lib/Cavra.Actors.Cli" "$@" >/tmp/other
          commands=$((commands + 1))
          diff /tmp/one /tmp/other >/tmp/difference || { different=$((different + 1)); echo "DIFFERENT: cavra $*"; head -n 20 /tmp/difference; }
        }
        """;

    private const string CompareCommandsScript = """
        export CAVRA_API_PORT=0 CAVRA_AGENT_PORT=0 CAVRA_SANDBOX__MAC=available
        "$lib/cavra" up >up.log 2>&1 & up=$!
        until grep -q 'Ctrl-C stops everything' up.log; do kill -0 $up || { cat up.log; exit 1; }; sleep 0.2; done
        "$lib/cavra" run start rb-check-worker --ticket SAME-1 --watch --exit-status >/dev/null
        "$lib/cavra" run start rb-disk-pressure --ticket SAME-2 >/dev/null 2>&1
        until "$lib/cavra" run list --state waiting_for_approval 2>/dev/null | grep -q SAME-2; do kill -0 $up; sleep 0.2; done
        echo 'runbook_id: [' >bad.yaml
        cat >commands <<'END'
        --version
        why 1
        run list
        run list -o json
        run list --limit x
        run list --state nonsense
        run list --as nobody
        run list --api http://127.0.0.1:1 --token x
        run show 1
        run show 1 -o json
        run show 999
        run watch 1
        run watch 1 -o json
        run output 1 --step 1
        run compare 1 2
        run preview rb-disk-pressure --ticket SAME-3
        run start nothing --ticket SAME-4 --idempotency-key same
        run start rb-check-worker --input x
        run pause 1 --reason x
        runbook list
        runbook list --stale
        runbook show rb-host-health
        runbook validate bad.yaml
        runbook apply bad.yaml
        runbook check bad.yaml
        host list
        host add
        worker list
        worker enroll
        credential list --as operator
        schedule list
        hook list
        account list --as admin
        policy show
        policy check bad.yaml
        evidence verify bad.yaml
        dev token --sub ann --expires-in x
        up --config nothing.json
        completion bash
        completion words -- run show ''
        END
        while read -r line; do eval "same $line"; done <commands
        "$lib/cavra" down
        wait $up || true
        echo "$commands commands, $different different"
        """;

    [RootFact("a root folder of its own", requiresMount: true)]
    public async Task NativeCli_HelpOfEveryCommand_MatchesManagedCli()
    {
        var (code, output) = await packages.RunInCleanRootAsync(CompareFunctionsScript + """

            each() {
              same "$@" --help
              for verb in $("$lib/cavra" help "$@" --all | sed -n -E '/^Commands:|COMMANDS$/,/^$/s/^  ([a-z][a-z-]*).*/\1/p'); do each "$@" "$verb"; done
            }
            each
            echo "$commands commands, $different different"
            """);

        code.ShouldBe(0, output);
        output.ShouldMatch("^[0-9]{3} commands, 0 different");
    }

    [RootFact("a root folder of its own", requiresMount: true)]
    public async Task NativeCli_AgainstRunningInstance_MatchesManagedCliOutput()
    {
        // Run as a non-root user: a root worker needs a file system feature that this root directory lacks.
        var (code, output) = await packages.RunInCleanRootAsync($"""
            useradd --home-dir /srv ann
            chown ann /srv
            cat >/tmp/job <<'JOB'
            {CompareFunctionsScript}
            {CompareCommandsScript}
            JOB
            HOME=/srv setpriv --reuid=ann --regid=ann --clear-groups sh -eu /tmp/job
            """);

        code.ShouldBe(0, output);
        output.ShouldContain("\n40 commands, 0 different");
    }

    [RootFact("a root folder of its own", requiresMount: true)]
    public async Task Launcher_GlibcTooOldForNativeCli_UsesManagedCli()
    {
        // Only one of the two builds is present at a time, so the output shows which one was launched.
        var (code, output) = await packages.RunInCleanRootAsync("""
            tar -C /srv -xzf /mnt/cavra-*-linux-*.tar.gz
            cd /srv/cavra-*
            ln -s "$PWD/bin/cavra" /usr/local/bin/cavra
            mkdir old
            printf '#!/bin/sh\necho glibc 2.28\n' >old/getconf
            chmod +x old/getconf
            mv lib/cavra machine-code
            PATH="$PWD/old:/usr/local/bin:$PATH" cavra --version
            mv lib/Cavra.Actors.Cli managed
            mv machine-code lib/cavra
            /usr/local/bin/cavra --version
            """);

        code.ShouldBe(0, output);
        output.Split('\n', StringSplitOptions.RemoveEmptyEntries).Distinct().ShouldHaveSingleItem();
    }
}
