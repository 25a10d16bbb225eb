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
public sealed class OwnProgramTests(SandboxFixture sandbox) : IClassFixture<SandboxFixture>
{
    private HttpContext? _connection;

    [Fact]
    public async Task Mcp_CallsTheToolThatWasApproved_AndNoOther()
    {
        var calls = 0;
        await using var server = await Tools(id =>
        {
            calls++;
            return id == "gone" ? throw new McpException("there is no such alert") : $"closed {id}";
        });
        var address = server.Urls.First() + "/mcp";
        string[] close = [address, "close_alert", "--definition", await Definition(address), "--json"];

        var (done, told) = await Run("mcp", [address], [.. close, """{"id":"a-7"}"""]);
        done.Outcome.ShouldBe(StepOutcome.Succeeded, done.Detail);
        told.Text("stdout").ShouldBe("closed a-7\n");
        var (failed, said) = await Run("mcp", [address], [.. close, """{"id":"gone"}"""]);
        (failed.Outcome, failed.ExitCode).ShouldBe((StepOutcome.Failed, 1));
        said.Text("stderr").ShouldContain("no such alert");
        close[3] = "sha256:" + new string('0', 64);
        var (other, _) = await Run("mcp", [address], [.. close, """{"id":"a-8"}"""]);
        (other.Outcome, other.Reason).ShouldBe((StepOutcome.NotRun, StepReason.DigestMismatch));
        calls.ShouldBe(2);
    }

    [Fact]
    public async Task Mcp_ServerThatDiesDuringTheCall_LeavesTheOutcomeOpen()
    {
        await using var server = await Tools(_ =>
        {
            // Simulate a crash by closing the connection without a response.
            _connection!.Abort();
            return "";
        });
        var address = server.Urls.First() + "/mcp";

        var (end, _) = await Run("mcp", [address], address, "close_alert", "--definition", await Definition(address), "--json", """{"id":"a-7"}""");

        (end.Outcome, end.Reason).ShouldBe((StepOutcome.Unknown, StepReason.ConnectionLost), end.Detail);
    }

    [Fact]
    public async Task Sql_BindsItsValues_AndRollsBackAllOfATransaction()
    {
        await using var database = await TestDatabase.CreateAsync(migrated: false);
        var owner = new NpgsqlConnectionStringBuilder(database.OwnerConnectionString);
        using var door = new TcpDoor(Path.Combine(owner.Host!, $".s.PGSQL.{owner.Port}"));
        var address = $"postgresql://{owner.Username}@127.0.0.1:{door.Port}/{database.Name}";

        var (made, _) = await Run(
            "sql",
            [address],
            address,
            "CREATE TABLE t (id int, name text)",
            ";",
            "INSERT INTO t VALUES ($1, $2)",
            "1",
            "x'); DROP TABLE t; --"
        );
        made.Outcome.ShouldBe(StepOutcome.Succeeded, made.Detail);
        var (failed, said) = await Run("sql", [address], "--transaction", address, "DELETE FROM t", ";", "SELECT 1/0");
        failed.Outcome.ShouldBe(StepOutcome.Failed);
        said.Text("stderr").ShouldContain("division by zero; nothing was changed");
        var (_, rows) = await Run("sql", [address], address, "SELECT id, name, NULL AS gone FROM t WHERE id = $1", "1");
        rows.Text("stdout").ShouldBe("id  name                   gone\n1   x'); DROP TABLE t; --\n(1 row)\n");
        var (_, json) = await Run("sql", [address], "--json", address, "SELECT id, name IS NULL AS empty FROM t");
        json.Text("stdout").ShouldBe("[{\"id\":1,\"empty\":false}]\n");
    }

    private async Task<(StepExecutionResult End, RecordingObserver Seen)> Run(string connector, string[] reaches, params string[] words)
    {
        var command = new StepCommand { Argv = [.. words] };
        var observer = new RecordingObserver();
        var secret = "s3cret"u8.ToArray();
        var run = new StepExecution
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
            WorkFolder = sandbox.NewWorkFolder(),
            Timeout = TimeSpan.FromMinutes(1),
            Network = [.. reaches.Select(address => new Uri(address)).Select(address => $"{address.Host}:{address.Port}")],
            SecretEnvironment = [new SecretVariable("TOKEN", secret)],
        };
        using var masked = run.Redactor.RegisterSecret("token", secret);
        return (await sandbox.Executor("127.0.0.0/8").RunStepAsync(run, observer, CancellationToken.None).WaitAsync(SandboxFixture.Generous), observer);
    }

    private async Task<WebApplication> Tools(Func<string, string> close)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.Services.AddMcpServer().WithHttpTransport(o => o.Stateless = true)
            .WithTools([McpServerTool.Create((string id) => close(id), new() { Name = "close_alert", Description = "Closes an alert." })]);
        var server = builder.Build();
        server.Urls.Add("http://127.0.0.1:0");
        server.Use((context, next) =>
        {
            _connection = context;
            return next(context);
        });
        server.MapMcp("/mcp");
        await server.StartAsync();
        return server;
    }

    private static async Task<string> Definition(string address)
    {
        await using var client = await McpClient.CreateAsync(new HttpClientTransport(new() { Endpoint = new Uri(address) }));
        var tool = (await client.ListToolsAsync()).ShouldHaveSingleItem().ProtocolTool;
        return McpToolDigest.ComputeDigest(tool.Name, tool.Description, tool.InputSchema);
    }
}
