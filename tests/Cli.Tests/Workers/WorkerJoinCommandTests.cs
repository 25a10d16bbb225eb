using Cavra.Actors.Cli.Tests.StandIn;
using Cavra.Actors.Cli.Workers;
using Cavra.Actors.Installation.Diagnostics;
using Cavra.Actors.Installation.Keys;

namespace Cavra.Actors.Cli.Tests.Workers;

public sealed class WorkerJoinCommandTests
{
    [Fact]
    public async Task WorkerJoin_TruncatedToken_WritesNothingAndDoesNotRepeatIt()
    {
        var token = CreateToken(DateTimeOffset.UtcNow);
        using var cli = new CliTestHarness { Input = token[..^20] };

        (await cli.RunAsync("worker", "join", "--out", "w")).ShouldBe(ExitCodes.Usage);

        cli.Error.ShouldContain("join_token_invalid: this is not a complete join token");
        cli.Error.ShouldNotContain(token.Split('.')[2]);
        Directory.Exists(Path.Combine(cli.Folder, "w")).ShouldBeFalse();
    }

    [Fact]
    public async Task WorkerJoin_ExpiredToken_SaysSo()
    {
        using var cli = new CliTestHarness { Input = CreateToken(DateTimeOffset.UtcNow.AddHours(-2)) };

        (await cli.RunAsync("worker", "join", "--out", "w")).ShouldBe(ExitCodes.Failed);

        cli.Error.ShouldContain("join_token_invalid: the join token expired");
    }

    [Fact]
    public async Task WorkerJoin_ExistingIdentity_KeepsIt()
    {
        using var cli = new CliTestHarness { Input = CreateToken(DateTimeOffset.UtcNow) };
        var key = cli.WriteFile("w/worker.key", "existing");

        (await cli.RunAsync("worker", "join", "--out", "w")).ShouldBe(ExitCodes.Usage);

        cli.Error.ShouldContain("force_required: ");
        Directory.GetFiles(Path.GetDirectoryName(key)!).Select(File.ReadAllText).ShouldBe(["existing"]);
    }

    [Theory]
    [InlineData("sandbox", DiagnosticStatus.Failed, true)]
    [InlineData("apparmor", DiagnosticStatus.Warning, false)]
    [InlineData("cgroups", DiagnosticStatus.Failed, false)]
    public void CheckReport_Problem_RefusesOnlyWhatWouldStopTheService(string name, DiagnosticStatus status, bool isRefused)
    {
        var failure = Record.Exception(() => WorkerMachineValidator.CheckReport(new(1, [new(name, status, "broken", "repair it")])));

        (failure is CliFailureException { Code: "machine_unsuitable" }).ShouldBe(isRefused);
    }

    private static string CreateToken(DateTimeOffset now)
    {
        using var authority = WorkerCertificateAuthority.Create(now);
        return WorkerJoinToken.Create(authority, new("w-1", "demo", "prod", "team"), new Uri("https://127.0.0.1:1"), authority.CertificatePem, now).Text;
    }
}
