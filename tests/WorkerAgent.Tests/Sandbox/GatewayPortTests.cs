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
    public void ValidateTarget_GatewayPortInAllowedNetwork_RejectsIt(string host)
    {
        var resolver = new NetworkTargetResolver(EgressAddressPolicy.Parse("127.0.0.0/8")!) { GatewayPorts = [GatewayPort] };

        resolver.ValidateTarget($"{host}:{GatewayPort}").ShouldNotBeNull().ShouldContain("the cluster's gateway");
        resolver.ValidateTarget($"{host}:{GatewayPort + 1}").ShouldBeNull();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task StartSandbox_GatewayPortDirectOrViaJumpHost_Throws(bool throughJumpHost)
    {
        var launcher = new BubblewrapSandboxLauncher(sandbox.Launcher.ProgramPath, sandbox.CreateWorkFolder(), null, sandbox.Launcher.User)
        {
            GatewayPorts = [GatewayPort],
        };
        var target = new PinnedNetworkTarget("silo", IPAddress.Loopback, GatewayPort)
        {
            OpenTunnel = throughJumpHost ? _ => throw new InvalidOperationException("The jump host must not be used.") : null,
        };
        var request = sandbox.CreateRequest("prod-standard", "/bin/true") with { Network = [target] };

        var error = await Should.ThrowAsync<SandboxException>(() => launcher.StartSandboxAsync(request, CancellationToken.None));

        error.Message.ShouldContain("silo:30000 uses the cluster's gateway port");
    }
}
