using Cavra.Actors.Deploy;
using Cavra.Actors.Deploy.Packages;

namespace Cavra.Actors.Packages;

/// <summary>Builds the images from the existing build output and starts the Helm chart's silo and API pods on a real kubelet.</summary>
public sealed class KubernetesPodTests : IDisposable
{
    private static readonly string Scripts = Path.Combine(DeployFiles.RepositoryRoot, "tests/Packages");
    private static readonly string[] KernelSettings = ["vm/overcommit_memory", "kernel/panic", "kernel/panic_on_oops"];
    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-pods-").FullName;

    [ProgramsFact("buildah", "debootstrap", "containerd", "runc", "busybox", "ip")]
    public async Task Chart_InstalledOnRealNode_PodsFormClusterAndServeApi()
    {
        var shell = new IsolatedShell(_folder, TimeSpan.FromMinutes(30)) { Variables = { ["HOME"] = Environment.GetEnvironmentVariable("HOME")! } };
        var (code, output) = await shell.RunCommandAsync($"'{Scripts}/kubernetes-folder'");
        Assert.SkipUnless(code == 0, output);
        var settings = ReadKernelSettings();

        (code, output) = await shell.RunCommandAsync($"nice '{Scripts}/pod-images' .");

        code.ShouldBe(0, output);
        output.ShouldContain("silo: git version");
        output.ShouldContain("worker: OpenSSH");
        output.ShouldContain("worker: ansible-playbook [core");
        output.ShouldContain("worker: Client Version");
        output.ShouldContain("worker: version.BuildInfo");
        output.ShouldContain("worker: jq-");

        (code, output) = await shell.RunCommandAsync($"nice '{Scripts}/pods' . || {{ tail -n 40 containers.log pods.log kubelet.log; false; }}");

        ReadKernelSettings().ShouldBe(settings);
        code.ShouldBe(0, output);
        output.ShouldContain("<title>Cavra");
        output.ShouldContain("\"runbook_id\":\"rb-pods\"");
        output.ShouldMatch(@"cavra-silo-0 +1/1 +Running");
        output.ShouldMatch(@"cavra-api-\S+ +1/1 +Running");
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private static string[] ReadKernelSettings() => [.. KernelSettings.Select(name => File.ReadAllText("/proc/sys/" + name))];
}
