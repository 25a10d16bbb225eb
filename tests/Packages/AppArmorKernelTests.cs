using Cavra.Actors.Deploy;
using Cavra.Actors.Deploy.Packages;

namespace Cavra.Actors.Packages;

/// <summary>Tests the Debian package on kernels with AppArmor. Debian and Ubuntu kernels have it, but many build machines do not.</summary>
[Collection(BuiltPackagesFixture.Name)]
public sealed class AppArmorKernelTests(BuiltPackagesFixture packages)
{
    private const string LoadProfileHint = "Run: /usr/lib/cavra/Cavra.Actors.WorkerAgent --apparmor-profile | sudo tee /etc/apparmor.d/cavra";
    private static readonly string[] Profiles = ["prod-critical", "prod-standard", "staging-standard", "dev-flex"];

    // The script prints a `==` heading before each section of its output.
    private const string CheckWorkersScript = """
        dpkg --install /mnt/cavra_*.deb
        useradd --create-home ann
        worker=/usr/lib/cavra/Cavra.Actors.WorkerAgent
        check() {
          echo "== $1"
          user=$2
          shift 2
          # An emulated machine that had to wait for its processors may need longer than a probe may take.
          for attempt in 1 2 3; do
            code=0
            systemd-run --quiet --wait --pipe -p Delegate=yes -p User=$user "$@" $worker --check-sandbox >/tmp/said || code=$?
            grep -Eq "did not (end|finish) within|has timed out" /tmp/said || break
          done
          cat /tmp/said
          echo "exit code $code"
        }
        # The package has loaded the profiles.
        check "user with profiles" ann
        apparmor_parser -R /etc/apparmor.d/cavra
        check "user without profiles" ann
        # As its unit confines it.
        unit=/usr/lib/systemd/system/cavra-worker@.service
        check "root" root $(sed -n 's/^\(Capability\|Limit\|Lock\|Private\|Protect\|RestrictRealtime\|SystemCall\|UMask\)\(.*=.*\)$/-p \1\2/p' $unit)

        """;

    [KernelFact]
    public Task WorkerSandbox_OnDebian12_ConfinesEveryStep() => AssertWorkersConfineStepsAsync("bookworm");

    [KernelFact]
    public Task WorkerSandbox_OnDebian13_ConfinesEveryStep() => AssertWorkersConfineStepsAsync("trixie");

    private async Task AssertWorkersConfineStepsAsync(string release)
    {
        var folder = Directory.CreateDirectory(Path.Combine(packages.Folder, "kernel-" + release)).FullName;
        var package = Directory.GetFiles(packages.Folder, "cavra_*.deb").Single();
        File.Copy(package, Path.Combine(folder, Path.GetFileName(package)));
        await File.WriteAllTextAsync(Path.Combine(packages.Folder, "workers"), CheckWorkersScript, TestContext.Current.CancellationToken);

        // Allow an hour for the virtual machine, plus time for the first debootstrap run.
        var (code, output) = await new IsolatedShell(packages.Folder, TimeSpan.FromMinutes(90)).RunCommandAsync(
            $"'{Path.Combine(DeployFiles.RepositoryRoot, "tests/Packages/kernel")}' {release} {Path.GetFileName(folder)} \"$(cat workers)\""
        );

        code.ShouldBe(0, output);
        var parts = output.Split("== ").Skip(1).ToDictionary(part => part.Split('\n')[0].Trim());
        string.Join(", ", parts.Keys).ShouldBe("user with profiles, user without profiles, root", output);
        foreach (var (heading, part) in parts)
            Profiles.Where(profile => !part.Contains($"{profile}: verified", StringComparison.Ordinal)).ShouldBeEmpty(heading + "\n" + output);
        // The step still runs, and the message for the one missing control includes the command that enables it.
        var withoutProfiles = parts["user without profiles"];
        withoutProfiles.ShouldMention($"prod-critical: missing mac ... cavra_step ... not loaded ... {LoadProfileHint}");
        withoutProfiles.ShouldContain("exit code 1");
        // With the profiles loaded, the `mac_label` probe passes only if the kernel confines the step with `cavra_step`.
        parts["user with profiles"].ShouldContain("exit code 0", customMessage: output);
        parts["root"].ShouldContain("exit code 0", customMessage: output);
    }
}
