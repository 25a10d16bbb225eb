using Cavra.Actors.Testing.Keys;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;

namespace Cavra.Actors.WorkerAgent.Tests.Kubernetes;

public sealed class KubernetesApiClientTests
{
    [Theory]
    [InlineData("root", true)]
    [InlineData("intermediate", true)]
    [InlineData("sibling", false)]
    public async Task Get_ServerUnderIntermediateCa_TrustsOnlyItsOwnChain(string ca, bool isTrusted)
    {
        await using var server = await IntermediateCaServer.StartAsync();
        using var client = new KubernetesApiClient(new(server.Address) { CaPem = server.GetCaPem(ca) });

        var error = await Record.ExceptionAsync(() => client.GetAsync("/version", TestContext.Current.CancellationToken));

        if (isTrusted) error.ShouldBeNull();
        else error.ShouldBeOfType<KubernetesConnectionException>().Message.ShouldContain("certificate");
    }

    [Fact]
    public void FormatUserAgent_LongClientName_KeepsTheRunWithinTheAuditLogLimit()
    {
        const int auditLogLimit = 1024;
        using var client = new KubernetesApiClient(new(new Uri("https://127.0.0.1"))) { UserAgentSuffix = "cavra (run 42)" };

        var text = client.FormatUserAgent(new string('x', 2000));

        text.Length.ShouldBeLessThan(auditLogLimit);
        text.ShouldEndWith("x cavra (run 42)");
        client.FormatUserAgent("kubectl/v1.34").ShouldBe("kubectl/v1.34 cavra (run 42)");
    }
}
