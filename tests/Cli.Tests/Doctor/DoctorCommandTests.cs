using Cavra.Actors.Cli.Dev.Up;
using Cavra.Actors.Cli.Doctor;
using Cavra.Actors.Cli.Tests.StandIn;
using Cavra.Actors.Installation.Diagnostics;

namespace Cavra.Actors.Cli.Tests.Doctor;

public sealed class DoctorCommandTests
{
    private const string Route = "GET /api/v1/diagnostics";
    private const string Channels = "GET /api/v1/notification-channels";
    private const string WorkerUnit = "Id=cavra-worker@db-1.service\nActiveState=active\nSubState=running\nUnitFileState=enabled\nMainPID=42\n";

    private static readonly DiagnosticCheck BrokenSandbox = new(WorkerReport.SandboxCheck, DiagnosticStatus.Failed, "cannot mount proc", "repair it");

    [Fact]
    public async Task Doctor_ClientOfHealthyInstallation_SkipsMachineAndPasses()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse(Route, FormatResponse(TimeSpan.Zero))
            .AddResponse(Channels, """{"status":403,"code":"forbidden","detail":"No."}""", 403);
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("doctor")).ShouldBe(0, cli.Out + cli.Error);

        cli.Out.ShouldContain("only a client");
        cli.Out.ShouldContain("only an admin can check the channels");
    }

    [Fact]
    public async Task Doctor_NoLoginAndNoInstance_Fails()
    {
        using var cli = new CliTestHarness();
        cli.WithVariable("CAVRA_DATA", cli.Folder);

        (await cli.RunAsync("doctor", "-o", "json")).ShouldBe(1, cli.Out + cli.Error);

        DiagnosticCheck.ReadAll(JsonElement.Parse(cli.Out)).Single(check => check.Name == "login").Status.ShouldBe(DiagnosticStatus.Failed);
    }

    [Fact]
    public async Task Doctor_ClockSkewAndFailedNotifications_ReportsEachWithFix()
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse(Route, FormatResponse(TimeSpan.FromHours(1)))
            .AddResponse(Channels, """{"items":[{"name":"ops","enabled":true,"failed":3}]}""");
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("doctor", "-o", "json")).ShouldBe(1, cli.Error);

        var problems = DiagnosticCheck.ReadAll(JsonElement.Parse(cli.Out)).Where(check => check.IsProblem).ToList();
        problems.Select(check => $"{check.Name} {check.StatusName}").ShouldBe(["clock failed", "notifications warning"]);
        problems.ShouldAllBe(check => check.Fix != null);
    }

    [Theory]
    [InlineData(42, "sandbox failed")]
    [InlineData(41, "worker warning")]
    public async Task CheckUnits_RunningWorker_UsesOnlyItsCurrentReport(int processId, string expected)
    {
        using var cli = new CliTestHarness();
        var folder = Directory.CreateDirectory(Path.Combine(cli.Folder, "var/lib/cavra/db-1")).FullName;
        await File.WriteAllTextAsync(
            WorkerReport.GetPath(folder), new WorkerReport(processId, [BrokenSandbox]).ToJson(), TestContext.Current.CancellationToken);

        var checks = await new ServiceChecker(cli.CreateContext(), cli.Folder).CheckUnitsAsync(WorkerUnit, TestContext.Current.CancellationToken);

        checks.Select(check => $"{check.Name} {check.StatusName}").ShouldBe(["service ok", expected]);
    }

    [Theory]
    [InlineData("inactive", "disabled", "")]
    [InlineData("inactive", "enabled", "failed")]
    [InlineData("activating", "disabled", "failed")]
    [InlineData("active", "enabled", "ok")]
    public async Task CheckUnits_Server_FailsOnlyIfItShouldRun(string state, string fileState, string expected)
    {
        using var cli = new CliTestHarness();

        var checks = await new ServiceChecker(cli.CreateContext(), cli.Folder).CheckUnitsAsync(
            $"Id=cavra-host.service\nActiveState={state}\nUnitFileState={fileState}\n", TestContext.Current.CancellationToken);

        string.Concat(checks.Select(check => check.StatusName)).ShouldBe(expected);
    }

    [Fact]
    public async Task CheckUnits_UnusableWorkerCertificate_EnrollsAgainWithTheSameSettings()
    {
        using var cli = new CliTestHarness();
        cli.WriteFile("etc/cavra/workers/db-1/worker.crt", "damaged");
        cli.WriteFile("etc/cavra/workers/db-1/worker.env", "CAVRA_WORKER__ENVIRONMENTS=staging,prod\nCAVRA_WORKER__POLICY=team\n");

        var checks = await new ServiceChecker(cli.CreateContext(), cli.Folder).CheckUnitsAsync(WorkerUnit, TestContext.Current.CancellationToken);

        checks.Single(check => check.Name == "certificate").Fix
            .ShouldStartWith("cavra worker token db-1 --env staging,prod --policy team | sudo cavra worker join --force");
    }

    [Theory]
    [InlineData(200, "ok", "ok")]
    [InlineData(503, "StoreUnavailableException", "failed")]
    public async Task CheckUnits_ServerWithoutLogin_ChecksWhatItDependsOn(int status, string database, string expected)
    {
        await using var api = (await StandInApi.StartAsync()).AddResponse("GET /readyz", $$"""{"checks":{"database":"{{database}}"} }""", status)
            .AddResponse("GET /keys", """{"keys":[{"kid":"1"}]}""", status);
        using var cli = new CliTestHarness();
        var keys = new Uri(new Uri(api.Address), "/keys");
        cli.WriteFile("etc/cavra/host.env", $"CAVRA_DATA={cli.Folder}\nCAVRA_API_PORT={keys.Port}\nCAVRA_JWKS={keys}\n");
        cli.WriteFile("etc/cavra/settings.json", $$"""{"Database":"Host={{cli.Folder}};Password=hidden"}""");

        var checks = await new ServiceChecker(cli.CreateContext(), cli.Folder).CheckUnitsAsync(
            "Id=cavra-host.service\nActiveState=active\n", TestContext.Current.CancellationToken);

        // The settings name no real database, so a backup could not connect.
        string[] backup = expected == "ok" ? ["backup warning"] : [];
        checks.Select(check => $"{check.Name} {check.StatusName}")
            .ShouldBe(["service ok", $"readiness {expected}", "disk ok", $"database {expected}", .. backup, $"identity_provider {expected}"]);
        string.Concat(checks).ShouldNotContain("hidden");
    }

    [Fact]
    public void Up_WorkerReportsProblem_StopsOnlyWithoutSandbox()
    {
        Should.Throw<CliFailureException>(() => LocalSandboxChecker.ListWarnings(new(1, [BrokenSandbox]))).Message.ShouldEndWith("repair it");

        LocalSandboxChecker.ListWarnings(new(1, [BrokenSandbox with { Name = "cgroups" }]))[^1].ShouldEndWith("repair it");
    }

    private static string FormatResponse(TimeSpan skew) =>
        $$"""{"time":"{{DateTimeOffset.UtcNow + skew:o}}","checks":[{"name":"workers","subject":"prod","status":"ok","detail":"ready: db-1"}]}""";
}
