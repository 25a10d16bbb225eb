using System.ComponentModel;
using System.Text.Json.Nodes;
using ModelContextProtocol.Protocol;
using ModelContextProtocol.Server;

namespace Cavra.Actors.ApiHost.Mcp;

/// <summary>MCP tools for previewing, starting, monitoring and cancelling runs.</summary>
[McpServerToolType]
internal sealed class RunTools(InnerRequests api, RunFollower follower)
{
    private const string Executions = "/api/v1/executions";
    private const int MostOutput = 32 * 1024;
    private const string Inputs = "Runbook input values, keyed by the names that read_runbook lists.";
    private const string Profile =
        "The environment profile, e.g. dev-flex, staging-standard or prod-critical. Optional if the runbook has only one environment.";

    [McpServerTool(Name = "preview_run", Title = "Preview a run", ReadOnly = true, OpenWorld = false)]
    [Description("Shows a run's steps, target hosts, policy rules and required approvals without starting it.")]
    public async Task<CallToolResult> Preview(
        [Description("The runbook ID.")] string runbook_id,
        [Description("The ticket ID, e.g. INC-1234.")] string ticket_id,
        [Description(Inputs)] JsonObject? inputs = null,
        [Description(Profile)] string? environment_profile = null,
        [Description(ToolAnswer.Full)] bool full = true)
    {
        var answer = await api.Post(Executions + "/preview", Ask(runbook_id, ticket_id, inputs, environment_profile));
        return answer.IsGood ? ToolAnswer.Of(full ? answer.Json : RunSummary.Planned(answer.Json)) : ToolAnswer.Refused(answer);
    }

    [McpServerTool(Name = "start_run", Title = "Start a run", Destructive = true, Idempotent = true, OpenWorld = true)]
    [Description(
        "Starts a runbook for a ticket. Policy determines which steps run immediately and which need human approval. Approvers see your reason.")]
    public async Task<CallToolResult> Start(
        [Description("The runbook ID.")] string runbook_id,
        [Description("The ticket ID, e.g. INC-1234. A ticket can have only one active run.")] string ticket_id,
        [Description("One or two sentences for the approvers: what you observed and what you expect to change.")]
            string reason,
        [Description(Inputs)] JsonObject? inputs = null,
        [Description(Profile)] string? environment_profile = null,
        [Description("An idempotency key that you choose. Retrying with the same key does not start a second run.")]
            string? request_id = null,
        [Description("The expected benefit of the run, if your organization requires it.")] string? expected_outcome = null,
        [Description("The security impact of the run, if your organization requires it.")] string? security_effect = null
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
        "Returns a run's status: its steps, failures, pending approvals and latest output. Can wait until the run finishes or needs a person. "
            + "If an approval is already pending, waits for the decision and its result."
    )]
    public Task<CallToolResult> Get(
        RequestContext<CallToolRequestParams> call,
        [Description("The run ID.")] long run,
        [Description("How many seconds to wait: up to 50, or up to 600 if the client supports progress notifications.")] long wait_seconds = 0) =>
        follower.Follow(run, wait_seconds, throughQuestions: false, call);

    [McpServerTool(Name = "list_runs", Title = "List runs", ReadOnly = true, OpenWorld = false)]
    [Description("Lists the most recent runs, optionally filtered by ticket, state or requester.")]
    public async Task<CallToolResult> List(
        [Description("Filter by ticket ID.")] string? ticket_id = null,
        [Description(
            "Filter by state: queued, assigning_worker, executing, waiting_for_approval, paused, rollback, completed, failed, cancelled."
        )]
            string? state = null,
        [Description("Filter by the user or service account that requested the run.")] string? requested_by = null,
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
    [Description("Returns the last 32 KiB of a step's output, or the output from a given offset. Secrets are masked.")]
    public async Task<CallToolResult> Output(
        [Description("The run ID.")] long run,
        [Description("The step number, starting at 1.")] long step,
        [Description("For a step that runs on several hosts, return only this host's output.")] string? host = null,
        [Description("The byte offset to start from. Default: the last part of the output.")] long? offset = null)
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
    [Description("Cancels a run immediately. Completed steps are not rolled back.")]
    public async Task<CallToolResult> Cancel([Description("The run ID.")] long run, [Description("The reason for cancelling.")] string reason)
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
