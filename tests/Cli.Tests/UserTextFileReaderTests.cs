using Cavra.Actors.Cli.Tests.StandIn;

namespace Cavra.Actors.Cli.Tests;

public sealed class UserTextFileReaderTests
{
    private const string Runbook = "title: Red\u00E9marrer\r\nsteps:\r\n  - command: uptime\r\n";

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    public async Task RunbookFile_WithByteOrderMarkAndCrlf_IsSentAsUtf8(string encoding)
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("POST /api/v1/runbooks/validate", """{"valid":true,"problems":[]}""");
        using var cli = new CliTestHarness(api);
        await File.WriteAllTextAsync(cli.WriteFile("a.yaml", ""), Runbook, Encoding.GetEncoding(encoding));

        (await cli.RunAsync("runbook", "validate", "a.yaml")).ShouldBe(0, cli.Error);

        api.Requests.Single(request => request.Path.StartsWith("/api/v1/runbooks/validate", StringComparison.Ordinal)).Body.ShouldBe(Runbook);
    }

    [Fact]
    public async Task SshConfig_InUtf16_IsRecognized()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("POST /api/v1/hosts/import", """{"dry_run":true}""");
        using var cli = new CliTestHarness(api);
        await File.WriteAllTextAsync(cli.WriteFile("config", ""), "Host web-1\r\n  HostName 192.0.2.1\r\n", Encoding.Unicode);

        await cli.RunAsync("host", "import", "config", "--dry-run");

        api.Requests.Single(request => request.Method == "POST").Body.ShouldStartWith("Host web-1");
    }

    [Fact]
    public async Task HostFile_InLatin1_IsRefusedWithItsName()
    {
        await using var api = await StandInApi.StartAsync();
        using var cli = new CliTestHarness(api);
        await File.WriteAllTextAsync(cli.WriteFile("hosts.csv", ""), "name,site\nweb-1,K\u00F6ln\n", Encoding.Latin1);

        (await cli.RunAsync("host", "import", "hosts.csv")).ShouldBe(2);

        cli.Error.ShouldMention("hosts.csv:2:8 ... Save it as UTF-8");
    }
}
