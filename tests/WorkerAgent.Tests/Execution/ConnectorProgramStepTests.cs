using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.Runbooks.StepConnectors.Mcp;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Postgres;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Sandbox;
using Cavra.Actors.WorkerAgent.Tests.Sandbox;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using ModelContextProtocol;
using ModelContextProtocol.Client;
using ModelContextProtocol.Server;
using Npgsql;

namespace Cavra.Actors.WorkerAgent.Tests.Execution;

/// <summary>
/// Tests steps with <c>connector: sql</c>, <c>http</c> and <c>mcp</c> in real sandboxes against a real database and a real server.
/// </summary>
[Trait("Tier", "Slow")]
public sealed class ConnectorProgramStepTests(SandboxFixture sandbox) : IClassFixture<SandboxFixture>
{
    private HttpContext? _currentContext;

    [Fact]
    public async Task McpStep_CallsToolOnlyIfDefinitionDigestMatches()
    {
        var calls = 0;
        await using var server = await StartMcpServerAsync(id =>
        {
            calls++;
            return id == "gone" ? throw new McpException("there is no such alert") : $"closed {id}";
        });
        var address = server.Urls.First() + "/mcp";
        string[] arguments = [address, "close_alert", "--definition", await GetToolDigestAsync(address), "--json"];

        var (succeeded, successOutput) = await RunConnectorStepAsync("mcp", [address], [.. arguments, """{"id":"a-7"}"""]);
        succeeded.Outcome.ShouldBe(StepOutcome.Succeeded, succeeded.Detail);
        successOutput.GetText("stdout").ShouldBe("closed a-7\n");
        var (failed, failureOutput) = await RunConnectorStepAsync("mcp", [address], [.. arguments, """{"id":"gone"}"""]);
        (failed.Outcome, failed.ExitCode).ShouldBe((StepOutcome.Failed, 1));
        failureOutput.GetText("stderr").ShouldContain("no such alert");
        arguments[3] = "sha256:" + new string('0', 64);
        var (mismatched, _) = await RunConnectorStepAsync("mcp", [address], [.. arguments, """{"id":"a-8"}"""]);
        (mismatched.Outcome, mismatched.Reason).ShouldBe((StepOutcome.NotRun, StepReason.DigestMismatch));
        calls.ShouldBe(2);
    }

    [Fact]
    public async Task McpStep_ServerDiesDuringCall_ReportsUnknown()
    {
        await using var server = await StartMcpServerAsync(_ =>
        {
            // Simulate a crash by closing the connection without a response.
            _currentContext!.Abort();
            return "";
        });
        var address = server.Urls.First() + "/mcp";

        var (result, _) = await RunConnectorStepAsync("mcp", [address], address, "close_alert", "--definition", await GetToolDigestAsync(address), "--json", """{"id":"a-7"}""");

        (result.Outcome, result.Reason).ShouldBe((StepOutcome.Unknown, StepReason.ConnectionLost), result.Detail);
    }

    [Fact]
    public async Task SqlStep_BindsParametersAndRollsBackFailedTransaction()
    {
        await using var database = await TestDatabase.CreateAsync(migrated: false);
        var owner = new NpgsqlConnectionStringBuilder(database.OwnerConnectionString);
        using var proxy = new UnixSocketTcpProxy(Path.Combine(owner.Host!, $".s.PGSQL.{owner.Port}"));
        var address = $"postgresql://{owner.Username}@127.0.0.1:{proxy.Port}/{database.Name}";

        var (created, _) = await RunConnectorStepAsync(
            "sql",
            [address],
            address,
            "CREATE TABLE t (id int, name text)",
            ";",
            "INSERT INTO t VALUES ($1, $2)",
            "1",
            "x'); DROP TABLE t; --"
        );
        created.Outcome.ShouldBe(StepOutcome.Succeeded, created.Detail);
        var (failed, observer) = await RunConnectorStepAsync("sql", [address], "--transaction", address, "DELETE FROM t", ";", "SELECT 1/0");
        failed.Outcome.ShouldBe(StepOutcome.Failed);
        observer.GetText("stderr").ShouldContain("division by zero; nothing was changed");
        var (_, rows) = await RunConnectorStepAsync("sql", [address], address, "SELECT id, name, NULL AS gone FROM t WHERE id = $1", "1");
        rows.GetText("stdout").ShouldBe("id  name                   gone\n1   x'); DROP TABLE t; --\n(1 row)\n");
        var (_, json) = await RunConnectorStepAsync("sql", [address], "--json", address, "SELECT id, name IS NULL AS empty FROM t");
        json.GetText("stdout").ShouldBe("[{\"id\":1,\"empty\":false}]\n");
    }

    private async Task<(StepExecutionResult End, RecordingStepObserver Seen)> RunConnectorStepAsync(
        string connector, string[] allowedUrls, params string[] arguments)
    {
        var command = new StepCommand { Argv = [.. arguments] };
        var observer = new RecordingStepObserver();
        var secret = "s3cret"u8.ToArray();
        var step = new StepExecution
        {
            Command = command,
            Planned = new PlannedStep
            {
                Number = 1,
                Name = connector,
                Phase = StepPhase.Main,
                Command = command,
                Connector = connector,
                SandboxProfile = "dev-flex",
                Decision = new PolicyDecision { Verdict = Verdict.Allow, Reason = "", Revision = "" },
                Digest = "",
            },
            Profile = SandboxProfile.FindByName("dev-flex")!,
            WorkFolder = sandbox.CreateWorkFolder(),
            Timeout = TimeSpan.FromMinutes(1),
            Network = [.. allowedUrls.Select(address => new Uri(address)).Select(address => $"{address.Host}:{address.Port}")],
            SecretEnvironment = [new SecretVariable("TOKEN", secret)],
        };
        using var secretRegistration = step.Redactor.RegisterSecret("token", secret);
        return (await sandbox.CreateExecutor("127.0.0.0/8").RunStepAsync(step, observer, CancellationToken.None).WaitAsync(SandboxFixture.WaitTimeout), observer);
    }

    private async Task<WebApplication> StartMcpServerAsync(Func<string, string> closeAlert)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.Services.AddMcpServer().WithHttpTransport(o => o.Stateless = true)
            .WithTools([McpServerTool.Create((string id) => closeAlert(id), new() { Name = "close_alert", Description = "Closes an alert." })]);
        var server = builder.Build();
        server.Urls.Add("http://127.0.0.1:0");
        server.Use((context, next) =>
        {
            _currentContext = context;
            return next(context);
        });
        server.MapMcp("/mcp");
        await server.StartAsync();
        return server;
    }

    private static async Task<string> GetToolDigestAsync(string address)
    {
        await using var client = await McpClient.CreateAsync(new HttpClientTransport(new() { Endpoint = new Uri(address) }));
        var tool = (await client.ListToolsAsync()).ShouldHaveSingleItem().ProtocolTool;
        return McpToolDigest.ComputeDigest(tool.Name, tool.Description, tool.InputSchema);
    }
}
