using Cavra.Actors.Installation.Files;
using Cavra.Actors.SystemTests.Sessions;

namespace Cavra.Actors.SystemTests.Kubernetes;

public sealed class DemoKubeTests
{
    [Fact]
    public async Task DemoKube_ProgramsMissing_NamesThemAndHowToInstall()
    {
        // The runner's environment has no PATH.
        var (code, output) = await SystemTestCliRunner.RunCommandAsync(new DataDirectory("/no/instance"), "/", "demo", "kube");

        code.ShouldBe(1);
        output.ShouldContain("needs etcd, kube-apiserver, kube-controller-manager, kubectl.");
        output.ShouldContain("micromamba create");
    }
}
