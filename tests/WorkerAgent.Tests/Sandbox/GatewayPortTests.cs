using System.Net;
using Cavra.Actors.WorkerAgent.Sandbox;
using Cavra.Actors.WorkerAgent.Sandbox.Egress;

namespace Cavra.Actors.WorkerAgent.Tests.Sandbox;

/// <summary>On a worker that is a grain client, no sandbox may reach a gateway port. These tests open no connections.</summary>
public sealed class GatewayPortTests(SandboxFixture sandbox) : IClassFixture<SandboxFixture>
{
    private const int GatewayPort = 30000;

    [Theory]
    [InlineData("127.0.0.1")]
    [InlineData("localhost")]
    [InlineData("[::ffff:127.0.0.1]")]
    public void Preflight_RejectsThePort_EvenInAnAllowedNetwork(string host)
    {
        var targets = new NetworkTargetResolver(EgressAddressPolicy.Parse("127.0.0.0/8")!) { GatewayPorts = [GatewayPort] };

        targets.ValidateTarget($"{host}:{GatewayPort}").ShouldNotBeNull().ShouldContain("the cluster's gateway");
        targets.ValidateTarget($"{host}:{GatewayPort + 1}").ShouldBeNull();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Launcher_RejectsThePort_DirectlyAndThroughAJumpHost(bool throughJumpHost)
    {
        var launcher = new BubblewrapSandboxLauncher(sandbox.Launcher.ProgramPath, sandbox.NewWorkFolder(), null, sandbox.Launcher.User)
        {
            GatewayPorts = [GatewayPort],
        };
        var target = new PinnedNetworkTarget("silo", IPAddress.Loopback, GatewayPort)
        {
            OpenTunnel = throughJumpHost ? _ => throw new InvalidOperationException("The jump host must not be used.") : null,
        };
        var request = sandbox.Request("prod-standard", "/bin/true") with { Network = [target] };

        var error = await Should.ThrowAsync<SandboxException>(() => launcher.StartSandboxAsync(request, CancellationToken.None));

        error.Message.ShouldContain("silo:30000 uses the port of the cluster's gateway");
    }
}
