using System.ComponentModel;
using System.Text.Json.Nodes;
using ModelContextProtocol.Protocol;
using ModelContextProtocol.Server;

namespace Cavra.Actors.ApiHost.Mcp;

/// <summary>Tools about runs.</summary>
[McpServerToolType]
internal sealed class RunTools(InnerRequests api, RunFollower follower)
{
    private const string Executions = "/api/v1/executions";
    private const int MostOutput = 32 * 1024;
    private const string Inputs = "The runbook's inputs by name, as read_runbook lists them.";
    private const string Profile =
        "Where and how strictly it runs, e.g. dev-flex, staging-standard or prod-critical. Left out, the runbook's only environment is taken.";

    [McpServerTool(Name = "preview_run", Title = "Preview a run", ReadOnly = true, OpenWorld = false)]
    [Description("Shows what a run would do, on which hosts, under which rules and with whose approval. Starts nothing.")]
    public async Task<CallToolResult> Preview(
        [Description("The runbook's id.")] string runbook_id,
        [Description("The ticket that it is for, e.g. INC-1234.")] string ticket_id,
        [Description(Inputs)] JsonObject? inputs = null,
        [Description(Profile)] string? environment_profile = null,
        [Description(ToolAnswer.Full)] bool full = true)
    {
        var answer = await api.Post(Executions + "/preview", Ask(runbook_id, ticket_id, inputs, environment_profile));
        return answer.IsGood ? ToolAnswer.Of(full ? answer.Json : RunSummary.Planned(answer.Json)) : ToolAnswer.Refused(answer);
    }

    [McpServerTool(Name = "start_run", Title = "Start a run", Destructive = true, Idempotent = true, OpenWorld = true)]
    [Description("Starts a runbook for a ticket. Policy decides what runs at once and what waits for a person; the person sees your reason.")]
    public async Task<CallToolResult> Start(
        [Description("The runbook's id.")] string runbook_id,
        [Description("The ticket that it is for, e.g. INC-1234. A ticket has one live run at most.")] string ticket_id,
        [Description("Why this is needed, in a sentence or two for the people who approve it: what you saw, and what you expect to change.")]
            string reason,
        [Description(Inputs)] JsonObject? inputs = null,
        [Description(Profile)] string? environment_profile = null,
        [Description("A word of your own for this call, so that sending the same call again after a lost answer starts nothing twice.")]
            string? request_id = null,
        [Description("What the run is expected to bring, where the organisation wants it said.")] string? expected_outcome = null,
        [Description("What it means for security, where the organisation wants it said.")] string? security_effect = null
    )
    {
        var ask = Ask(runbook_id, ticket_id, inputs, environment_profile);
        ask["reason"] = reason;
        if (!string.IsNullOrEmpty(expected_outcome)) ask["expected_outcome"] = expected_outcome;
        if (!string.IsNullOrEmpty(security_effect)) ask["security_effect"] = security_effect;
        if (!string.IsNullOrEmpty(request_id)) ask["idempotency_key"] = request_id;
        var answer = await api.Post(Executions, ask);
        return answer.IsGood ? ToolAnswer.Of(RunSummary.Of(answer.Json)) : ToolAnswer.Refused(answer);
    }

    [McpServerTool(Name = "get_run", Title = "Follow a run", ReadOnly = true, OpenWorld = false)]
    [Description(
        "Tells how a run stands: each step, what failed and why, whose approval is awaited, and the last lines that it printed. Can wait until it ends "
            + "or asks a person; while a person is asked, until the decision and what comes of it."
    )]
    public Task<CallToolResult> Get(
        RequestContext<CallToolRequestParams> call,
        [Description("The run's number.")] long run,
        [Description("Wait up to so many seconds: 50 at most, or 600 for clients that follow progress.")] long wait_seconds = 0) =>
        follower.Follow(run, wait_seconds, throughQuestions: false, call);

    [McpServerTool(Name = "list_runs", Title = "List runs", ReadOnly = true, OpenWorld = false)]
    [Description("The newest runs, optionally of one ticket, state or person.")]
    public async Task<CallToolResult> List(
        [Description("Only of this ticket.")] string? ticket_id = null,
        [Description(
            "Only in this state: queued, assigning_worker, executing, waiting_for_approval, paused, rollback, completed, failed, cancelled."
        )]
            string? state = null,
        [Description("Only what this person or account asked for.")] string? requested_by = null,
        [Description(ToolAnswer.Full)] bool full = true
    )
    {
        var answer = await api.Get(Executions, ("ticket_id", ticket_id), ("state", state), ("requested_by", requested_by), ("limit", "20"));
        return answer.IsGood
            ? ToolAnswer.Of(new JsonArray([.. answer.Json["items"]!.AsArray().Select(s => Summary(s!.AsObject()))]))
            : ToolAnswer.Refused(answer);

        JsonObject Summary(JsonObject run) => full ? RunSummary.Of(run) : RunSummary.Listed(run);
    }

    [McpServerTool(Name = "read_output", Title = "Read a step's output", ReadOnly = true, OpenWorld = false)]
    [Description("What a step of a run printed, secrets masked: its last 32 KiB, or from an offset.")]
    public async Task<CallToolResult> Output(
        [Description("The run's number.")] long run,
        [Description("The step's number, from 1.")] long step,
        [Description("For a step on several hosts: only of this one.")] string? host = null,
        [Description("From this byte on; the end when left out.")] long? offset = null)
    {
        const string Route = Executions + "/{id}/steps/{step}/output";
        var from = offset ?? 0;
        if (offset is null)
        {
            var head = await api.Get(Route, ("id", Text(run)), ("step", Text(step)), ("host", host), ("limit", "1"));
            if (!head.IsGood) return ToolAnswer.Refused(head);
            from = Math.Max(0, long.Parse(head.Headers["X-Output-Total"]!, CultureInfo.InvariantCulture) - MostOutput);
        }

        var answer = await api.Get(
            Route,
            ("id", Text(run)),
            ("step", Text(step)),
            ("host", host),
            ("offset", Text(from)),
            ("limit", Text(MostOutput))
        );
        return answer.IsGood
            ? ToolAnswer.Printed($"Step {step} of run {run}, from byte {from} of {answer.Headers["X-Output-Total"]}.", answer.Text)
            : ToolAnswer.Refused(answer);
    }

    [McpServerTool(Name = "cancel_run", Title = "Cancel a run", Destructive = true, Idempotent = true, OpenWorld = false)]
    [Description("Ends a run now. What ran stays as it is.")]
    public async Task<CallToolResult> Cancel([Description("The run's number.")] long run, [Description("Why.")] string reason)
    {
        var answer = await api.Post(Executions + "/{id}/cancel", new JsonObject { ["reason"] = reason }, ("id", Text(run)));
        return answer.IsGood ? ToolAnswer.Of(RunSummary.Of(answer.Json)) : ToolAnswer.Refused(answer);
    }

    private static JsonObject Ask(string runbook, string ticket, JsonObject? inputs, string? profile)
    {
        var ask = new JsonObject { ["runbook_id"] = runbook, ["ticket_id"] = ticket };
        if (inputs is not null) ask["inputs"] = inputs.DeepClone();
        if (!string.IsNullOrEmpty(profile)) ask["environment_profile"] = profile;
        return ask;
    }

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);
}
