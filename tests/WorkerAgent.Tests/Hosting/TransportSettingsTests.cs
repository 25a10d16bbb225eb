using System.Net;
using Cavra.Actors.WorkerAgent.Hosting;

namespace Cavra.Actors.WorkerAgent.Tests.Hosting;

public sealed class TransportSettingsTests
{
    private static readonly string[] GrainClient = ["--name", "w", "--transport", "orleans"];

    [Fact]
    public void Load_OrleansTransport_HidesGatewayPortsAndKeyFromSteps()
    {
        var settings = WorkerProcessSettings.Load([.. GrainClient, "--gateway", "silo-1:30000, [fd00::1]:30001", "--key", "w.key"], "/srv");

        settings.Gateways.ShouldBe([new DnsEndPoint("silo-1", 30000), new DnsEndPoint("fd00::1", 30001)]);
        settings.Options.GatewayPorts.ShouldBe([30000, 30001]);
        settings.Options.PrivatePaths.ShouldContain("/srv/w.key");
    }

    [Fact]
    public void Load_NoTransportOption_DefaultsToWebSocket() =>
        WorkerProcessSettings.Load(["--name", "w", "--api", "https://x:1", "--gateway", "silo-1:30000"], "/srv").Gateways.ShouldBeEmpty();

    [Theory]
    [InlineData("--transport orleans needs --gateway")]
    [InlineData("must be websocket or orleans, not 'grpc'", "--transport", "grpc")]
    [InlineData("'silo-1' is not HOST:PORT", "--gateway", "silo-1")]
    [InlineData("'silo-1:0' is not HOST:PORT", "--gateway", "silo-1:0")]
    [InlineData("'fd00::1' is not HOST:PORT", "--gateway", "fd00::1")]
    [InlineData("'https://silo-1:30000' is not HOST:PORT", "--gateway", "https://silo-1:30000")]
    [InlineData("--gateway is not a loopback address", "--gateway", "silo-1:30000", "--bench-noop-executor")]
    [InlineData("--host-access services cannot be combined", "--gateway", "silo-1:30000", "--host-access", "services")]
    [InlineData("is inside /usr, which steps can read", "--gateway", "silo-1:30000", "--key", "/usr/local/etc/worker.key")]
    public void Load_InvalidOrUnsafeOrleansSettings_Throws(string expected, params string[] arguments) =>
        Should.Throw<WorkerStartupException>(() => WorkerProcessSettings.Load([.. GrainClient, .. arguments], "/srv")).Message.ShouldContain(expected);
}
