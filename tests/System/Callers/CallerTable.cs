using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Cavra.Actors.Cli;
using Cavra.Actors.SystemTests.Hosts;
using Cavra.Actors.SystemTests.Sessions;
using Cavra.Actors.Testing;

namespace Cavra.Actors.SystemTests.Callers;

/// <summary>Sends one change through every caller. Each kind of target adds its rows in the tests that have such a target.</summary>
/// <param name="targetField">The field that names the target: <c>hosts</c>, <c>cluster</c> or <c>database</c>.</param>
internal sealed class CallerTable(RunningInstallation installation, RetryingSessionClient client, string targetField, string target)
{
    private static readonly Poller Poller = new(TimeSpan.FromMinutes(2), TimeSpan.FromMilliseconds(100));

    internal string Profile { get; init; } = "prod-standard";

    /// <summary>What the runbook's step says about its rollback.</summary>
    internal string RunbookRollback { get; init; } = "rollback: auto";

    /// <summary>A database's prompt has tests of its own.</summary>
    internal IEnumerable<string> Callers =>
        "terminal script json shell console mcp runbook".Split().Where(caller => caller != "shell" || targetField != "database");

    /// <summary>For a test whose kind of target gets every caller elsewhere. The nightly run still uses all of them.</summary>
    internal IEnumerable<string> MainCallers => Callers.Where(caller => NightlyRun.IsActive || caller is "terminal" or "mcp" or "runbook");

    /// <summary>Submits the change, and approves its only request.</summary>
    /// <param name="whileWaiting">Runs before the approval.</param>
    internal async Task<Outcome> RunAsync(string caller, string command, Func<Task>? whileWaiting = null)
    {
        var ticket = $"SAME-{Guid.NewGuid():N}";
        var call = SubmitAsync(caller, command, ticket);
        var request = await WaitForRequestAsync(ticket, call);
        var run = request["session_id"]!.GetValue<long>();
        var review = await RunCliAsync("approvals", $"{run}", "--as", "approver");
        TestContext.Current.TestOutputHelper!.WriteLine($"{caller}:\n{review}");
        await (whileWaiting?.Invoke() ?? Task.CompletedTask);

        var step = request["step_numbers"]![0]!.GetValue<int>();
        await client.ApproveStepAsync(run, step);
        if (request["quorum"]!.ToString().StartsWith('2'))
            await client.ApproveStepAsync(run, step, voter: "approver2");
        var session = await Poller.ReadUntilAsync(
            () => client.WaitUntilSettledAsync(run), found => found["state"]!.ToString() != "waiting_for_approval");
        session["state"]!.ToString().ShouldBe("completed", $"{caller}: {session["detail"]}");
        await call;
        return new(review, request, session);
    }

    private Task SubmitAsync(string caller, string command, string ticket) => caller switch
    {
        "terminal" => TypeAtTerminalAsync(ToArguments(command, ticket)),
        "script" => RunCliAsync(ToArguments(command, ticket)),
        "json" => RunCliAsync(ToArguments(command, ticket, "-o", "json")),
        "shell" => SubmitInShellAsync(command, ticket),
        "console" => SubmitFromConsoleAsync(command, ticket),
        "mcp" => SubmitAsAgentAsync(command, ticket),
        _ => StartRunbookAsync(command, ticket),
    };

    private string[] ToArguments(string command, string ticket, params string[] options) => targetField == "database"
        ? ["sql", target, command, "--ticket", ticket, .. options]
        : ["do", "--ticket", ticket, $"--{targetField}", target, .. options, command];

    private JsonObject ToCommand(string command) =>
        new() { ["command"] = command, [targetField] = targetField == "hosts" ? new JsonArray(target) : target };

    private async Task<JsonNode> WaitForRequestAsync(string ticket, Task call)
    {
        using var approver = installation.CreateClient("approver");
        JsonNode? request = null;
        await Poller.UntilAsync(async () =>
        {
            if (call.IsFaulted)
                await call;
            var page = await approver.GetFromJsonAsync<JsonNode>("/api/v1/approvals");
            request = page!["items"]!.AsArray().FirstOrDefault(item => item!["ticket_id"]!.ToString() == ticket);
            return request is not null;
        });
        return request!;
    }

    private Task<string> RunCliAsync(params string[] arguments) =>
        SystemTestCliRunner.RunSuccessfulCommandAsync(installation, installation.Data.Root, arguments);

    private async Task TypeAtTerminalAsync(string[] arguments)
    {
        var data = installation.Data.Root;
        var exitCode = await CliApplication.RunAsync(arguments, new CliContext
        {
            Out = TextWriter.Null,
            Error = TextWriter.Null,
            In = TextReader.Null,
            IsTerminal = true,
            CanPrompt = true,
            GetVariable = name => name == "CAVRA_DATA" ? data : null,
            CurrentDirectory = data,
        });
        exitCode.ShouldBe(0);
    }

    private async Task SubmitInShellAsync(string command, string ticket)
    {
        await using var terminal = new TmuxTerminal();
        await terminal.StartAsync(installation, "true", "shell", target, "--ticket", ticket);
        await terminal.EnterAsync(command, "$");
        await terminal.EnterAsync(":submit", "$");
    }

    /// <summary>Sends the request of the console's command box.</summary>
    private async Task SubmitFromConsoleAsync(string command, string ticket)
    {
        var body = ToCommand(command);
        body["ticket_id"] = ticket;
        body["diff"] = true;
        using var http = installation.CreateClient();
        http.DefaultRequestHeaders.Add("Prefer", "attended, inline-previews");
        using var response = await http.PostAsJsonAsync("/api/v1/commands", body);
        response.IsSuccessStatusCode.ShouldBeTrue(await response.Content.ReadAsStringAsync());
    }

    private async Task SubmitAsAgentAsync(string command, string ticket)
    {
        var isSql = targetField == "database";
        JsonObject arguments = isSql
            ? new() { ["database"] = target, ["sql"] = command }
            : new() { ["commands"] = new JsonArray(ToCommand(command)) };
        arguments["reason"] = "repair";
        arguments["ticket_id"] = ticket;
        using var http = installation.CreateClient();
        http.DefaultRequestHeaders.Add("Accept", "application/json, text/event-stream");
        var call = new JsonObject { ["name"] = isSql ? "run_sql" : "run_commands", ["arguments"] = arguments };
        using var response = await http.PostAsJsonAsync(
            "/mcp", new JsonObject { ["jsonrpc"] = "2.0", ["id"] = 1, ["method"] = "tools/call", ["params"] = call });
        response.EnsureSuccessStatusCode();
        (await response.Content.ReadAsStringAsync()).ShouldNotContain("\"isError\":true");
    }

    private async Task StartRunbookAsync(string command, string ticket)
    {
        var id = $"rb-{Guid.NewGuid():N}";
        var key = targetField == "database" ? "sql" : "command";
        await client.PutRunbookAsync(id, $"{targetField}: {target}\nsteps: [{{{key}: {JsonSerializer.Serialize(command)}, {RunbookRollback}}}]\n");
        await client.StartSessionAsync(ticket, id, Profile);
    }

    /// <param name="Review">What the CLI showed the approver.</param>
    internal sealed record Outcome(string Review, JsonNode Request, JsonNode Run);
}
