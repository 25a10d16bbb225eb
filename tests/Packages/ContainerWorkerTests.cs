using Cavra.Actors.Deploy;
using Cavra.Actors.Deploy.Packages;

namespace Cavra.Actors.Packages;

/// <summary>Builds the release's images, and works in prod through the Compose file's worker and the chart's worker pod.</summary>
[Collection(BuiltPackagesFixture.Name)]
public sealed class ContainerWorkerTests(BuiltPackagesFixture packages)
{
    private static readonly string Scripts = Path.Combine(DeployFiles.RepositoryRoot, "tests/Packages");
    private static readonly string[] KernelSettings = ["vm/overcommit_memory", "kernel/panic", "kernel/panic_on_oops", "net/ipv4/ip_forward"];

    [ProgramsFact("buildah", "debootstrap", "ip", "sshd", "dockerd", "docker-compose")]
    public async Task Compose_OnDockerEngine_ChangesAndUndoesInProd()
    {
        var output = await RunJobAsync("compose");

        output.ShouldContain("the worker's keys: /var/lib/cavra/workers/local-1/worker.key\n");
    }

    [ProgramsFact("buildah", "debootstrap", "ip", "sshd", "containerd", "runc")]
    public async Task KubernetesPod_OnRealNode_ChangesAndUndoesInProd()
    {
        var version = await new IsolatedShell(packages.Folder).RunCommandAsync("containerd --version");
        Assert.SkipWhen(version.Output.Split(' ') is [_, _, var number, ..] && number.TrimStart('v')[0] == '1', "worker pods need containerd 2");

        var output = await RunJobAsync("pods");

        output.ShouldContain("<title>Cavra");
        output.ShouldMatch(@"cavra-worker-0 +1/1 +Running");
    }

    private static string[] ReadKernelSettings() => [.. KernelSettings.Select(name => File.ReadAllText("/proc/sys/" + name))];

    private async Task<string> RunJobAsync(string script)
    {
        var folder = Directory.CreateDirectory(Path.Combine(packages.Folder, "containers")).FullName;
        var shell = new IsolatedShell(folder, TimeSpan.FromMinutes(30)) { Variables = { ["HOME"] = Environment.GetEnvironmentVariable("HOME")! } };
        var (code, output) = await shell.RunCommandAsync($"'{Scripts}/kubernetes-folder'");
        Assert.SkipUnless(code == 0, output);
        var settings = ReadKernelSettings();
        if (!File.Exists(Path.Combine(folder, "worker.tar")))
            await BuildImagesAsync(shell);

        (code, output) = await shell.RunCommandAsync($"'{Scripts}/containers/{script}' . || {{ tail -n 40 ./*.log; false; }}");

        TestContext.Current.TestOutputHelper!.WriteLine(output);
        ReadKernelSettings().ShouldBe(settings);
        code.ShouldBe(0, output);
        output.ShouldContain("changed: 2 2 2\n");
        output.ShouldContain("undone: 1 1 1\n");
        output.ShouldMatch("evidence: container_limits.*4096 MiB");
        output.ShouldMatch("memory: failed, attempt 1, .*container reached its limit");
        return output;
    }

    private static async Task BuildImagesAsync(IsolatedShell shell)
    {
        var (code, output) = await shell.RunCommandAsync($"'{Scripts}/containers/build-images' . ../cavra-*.tar.gz");

        code.ShouldBe(0, output);
        output.ShouldContain("silo: git version");
        foreach (var program in new[] { "OpenSSH", "ansible-playbook [core", "Client Version", "version.BuildInfo", "jq-" })
            output.ShouldContain($"worker: {program}");
    }
}
