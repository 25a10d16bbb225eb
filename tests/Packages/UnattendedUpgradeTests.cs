using Cavra.Actors.Deploy;
using Cavra.Actors.Deploy.Packages;

namespace Cavra.Actors.Packages;

/// <summary>
/// Tests the units and maintainer scripts with real apt, dpkg and systemd. Each packaged program is a script that tries to start a sandbox
/// and then waits, so no release has to be compiled.
/// </summary>
public sealed class UnattendedUpgradeTests : IDisposable
{
    private const string AssembleScript = """
        set -eu
        mkdir programs machine
        cat >programs/cavra <<'PROGRAM'
        #!/bin/sh
        # The server clears its ambient capabilities too, and a root worker starts steps as another user.
        user=$([ "$(id -u)" != 0 ] || echo --reuid=60984 --regid=60984 --clear-groups)
        setpriv --ambient-caps=-all $user bwrap --unshare-user --unshare-pid --ro-bind / / --proc /proc true && result=starts || result=fails
        echo "sandbox $result" >"$STATE_DIRECTORY/result"
        exec sleep 600
        PROGRAM
        chmod 755 programs/cavra
        for program in ApiHost Silo WorkerAgent; do ln -s cavra programs/Cavra.Actors.$program; done
        "$1/assemble" bbfbe69c 0.1.0.1069 programs machine/bbfbe69c.deb
        "$1/assemble" cba4f6c1 0.1.0.1552 programs machine/cba4f6c1.deb
        "$1/assemble" 5cbca014 0.1.0.1844 programs machine/5cbca014.deb
        "$1/assemble" tree 9.0.0 programs machine/new.deb
        """;

    private const string UpgradeScript = """
        put() { DEBIAN_FRONTEND=noninteractive apt-get install -qq -y --no-install-recommends "/mnt/$1.deb" </dev/null; }
        results="/var/lib/cavra-host/result /var/lib/cavra/one/result"
        sandboxes() {
          for file in $results; do timeout 60 sh -c "until [ -s $file ]; do sleep 0.1; done"; done
          cat $results
          rm $results
        }
        describe() { (cd /etc/cavra; cksum host.env worker.env settings.json; stat -c '%U:%G %a' host.env worker.env settings.json); }
        for release in bbfbe69c cba4f6c1 5cbca014; do
          for settings in edited unedited; do
            put $release
            if [ $settings = edited ]; then
              echo CAVRA_LOG_LEVEL=INFO | tee -a /etc/cavra/host.env >>/etc/cavra/worker.env
              echo '{"Database": "Host=db"}' >/etc/cavra/settings.json
            fi
            before=$(describe)
            systemctl enable --now cavra-host cavra-worker@one
            echo "before:" $(sandboxes)
            put new
            [ "$(describe)" = "$before" ]
            [ -s /etc/cavra/silo.env ]
            echo "$release $settings:" $(sandboxes) $(systemctl is-active cavra-host cavra-worker@one)
            dpkg --purge cavra
            [ ! -e /etc/cavra ]
          done
        done
        put new
        stat -c '%U:%G %a %n' /etc/cavra/settings.json /etc/cavra/worker.env
        """;

    // The old worker's step ends only when the new server runs, and reads a file that the new release replaces.
    private const string AssembleStepScript = """
        set -eu
        mkdir programs machine
        cat >programs/cavra <<'PROGRAM'
        #!/bin/sh
        cp /usr/lib/cavra/release "$STATE_DIRECTORY/release"
        finish() {
          timeout 60 sh -c 'until grep -qx new /var/lib/cavra-host/release; do sleep 0.1; done'
          echo "step ended: $(cat /usr/lib/cavra/release) files, $(cat /var/lib/cavra-host/release) server" >"$STATE_DIRECTORY/result"
          exit
        }
        case "$0" in *WorkerAgent) trap finish TERM ;; esac
        touch "$STATE_DIRECTORY/ready"
        sleep 600 &
        wait
        PROGRAM
        chmod 755 programs/cavra
        for program in ApiHost Silo WorkerAgent; do ln -s cavra programs/Cavra.Actors.$program; done
        echo old >programs/release
        "$1/assemble" 4a6ae1a3f 1.3.0 programs machine/old.deb
        echo new >programs/release
        "$1/assemble" tree 9.0.0 programs machine/new.deb
        """;

    private const string UpgradeDuringStepScript = """
        put() { DEBIAN_FRONTEND=noninteractive apt-get install -qq -y --no-install-recommends "/mnt/$1.deb" </dev/null; }
        put old
        systemctl enable --now cavra-host cavra-worker@one
        timeout 60 sh -c 'until [ -e /var/lib/cavra/one/ready ]; do sleep 0.1; done'
        put new
        timeout 60 sh -c 'until grep -qx new /var/lib/cavra/one/release; do sleep 0.1; done'
        [ ! -e /usr/lib/cavra.previous ]
        cat /var/lib/cavra/one/result
        """;

    private static readonly string Scripts = Path.Combine(DeployFiles.RepositoryRoot, "tests/Packages");

    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-upgrade-").FullName;

    [ProgramsFact("debootstrap", "git", "python3")]
    public Task Upgrade_OnDebian12_KeepsSettingsAndRestartsServices() => UpgradeAsync("bookworm");

    [ProgramsFact("debootstrap", "git", "python3")]
    public async Task Upgrade_OnDebian13_AlsoRepairsSandboxes() =>
        (await UpgradeAsync("trixie")).ShouldContain("before: sandbox fails sandbox fails");

    [ProgramsFact("debootstrap", "git", "python3")]
    public async Task Upgrade_DuringStep_StartsNewServerWhileWorkerFinishesWithOldFiles() =>
        (await RunOnMachineAsync("trixie", AssembleStepScript, UpgradeDuringStepScript)).ShouldContain("step ended: old files, new server");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private async Task<string> RunOnMachineAsync(string suite, string prepare, string job)
    {
        await File.WriteAllTextAsync(Path.Combine(_folder, "prepare"), prepare, TestContext.Current.CancellationToken);
        await File.WriteAllTextAsync(Path.Combine(_folder, "job"), job, TestContext.Current.CancellationToken);
        var shell = new IsolatedShell(_folder, TimeSpan.FromMinutes(20));
        var (code, output) = await shell.RunCommandAsync($"git -C '{Scripts}' cat-file -e bbfbe69c");
        Assert.SkipUnless(code == 0, "needs the Git history of earlier releases");

        (code, output) = await shell.RunCommandAsync($"bash prepare '{Scripts}' && MACHINE_SUITE={suite} '{Scripts}/machine' machine \"$(cat job)\"");

        code.ShouldBe(0, output);
        return output;
    }

    private async Task<string> UpgradeAsync(string suite)
    {
        var output = await RunOnMachineAsync(suite, AssembleScript, UpgradeScript);

        foreach (var release in new[] { "bbfbe69c", "cba4f6c1", "5cbca014" })
        {
            output.ShouldContain($"{release} edited: sandbox starts sandbox starts active active");
            output.ShouldContain($"{release} unedited: sandbox starts sandbox starts active active");
        }

        output.ShouldContain("root:cavra 640 /etc/cavra/settings.json");
        output.ShouldContain("root:root 600 /etc/cavra/worker.env");
        return output;
    }
}
