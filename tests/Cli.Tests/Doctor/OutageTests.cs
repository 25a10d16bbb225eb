using System.Net;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Setup;
using Cavra.Actors.Cli.Tests.StandIn;

namespace Cavra.Actors.Cli.Tests.Doctor;

public sealed class OutageTests
{
    [Fact]
    public async Task ProxyWithoutServer_PointsToAGuideThatNeedsNoServer()
    {
        using var cli = new CliTestHarness();

        ApiErrorTranslator.ToException(HttpStatusCode.BadGateway, []).Message.ShouldEndWith("doctor --outage-guide");
        (await cli.RunAsync("doctor", "--outage-guide")).ShouldBe(0, cli.Error);

        cli.Out.ShouldContain("## A machine is lost");
    }

    [Fact]
    public async Task Backup_ToDash_WritesNoFile()
    {
        using var cli = new CliTestHarness();

        (await cli.RunAsync("backup", "-")).ShouldBe(1);

        cli.Error.ShouldContain("backup_path_invalid");
    }

    [Fact]
    public void Adopt_ReplacesOnlyTheAddressesOfAnotherMachine()
    {
        var host = new EnvironmentFile("CAVRA_CLUSTER__ADDRESS=203.0.113.9\nCAVRA_AGENT_ADDRESS=0.0.0.0\nCAVRA_API_ADDRESS=127.0.0.1\n");

        MachineAddress.Adopt(host, IPAddress.Parse("192.0.2.3"));

        host.ToString()
            .ShouldBe("CAVRA_CLUSTER__ADDRESS=192.0.2.3\nCAVRA_AGENT_ADDRESS=0.0.0.0\nCAVRA_API_ADDRESS=127.0.0.1\nCAVRA_AGENT_TLS__NAMES=192.0.2.3\n");
    }
}
