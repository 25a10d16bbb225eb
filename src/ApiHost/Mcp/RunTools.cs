using System.ComponentModel;
using System.Text.Json.Nodes;
using Cavra.Actors.Application.Accounts;
using ModelContextProtocol.Protocol;
using ModelContextProtocol.Server;

namespace Cavra.Actors.ApiHost.Mcp;

/// <summary>MCP tools for previewing, starting, monitoring and cancelling runs.</summary>
[McpServerToolType]
internal sealed class RunTools(InProcessApiClient api, McpSessionWaiter waiter, McpNextStepAdvisor advisor)
{
    private const string SessionsPath = "/api/v1/executions";
    private const int MaxOutputBytes = 32 * 1024;
    private const int MaxListedSteps = 200;
    private const string InputsDescription = "Runbook input values, keyed by the names that read_runbook lists.";
    private const string ProfileDescription = "Overrides the environment's profile, e.g. prod-critical.";

    internal const string EnvironmentDescription = "dev, staging or prod. Optional if only one is possible.";

    [McpServerTool(Name = "preview_run", Title = "Preview a run", ReadOnly = true, OpenWorld = false)]
    [Description("Shows a run's steps, target hosts, policy rules and required approvals without starting it.")]
    public async Task<CallToolResult> PreviewSessionAsync(
        [Description("The runbook ID.")] string runbook_id,
        [Description("The ticket ID, e.g. INC-1234.")] string? ticket_id = null,
        [Description(InputsDescription)] JsonObject? inputs = null,
        [Description(EnvironmentDescription)] string? environment = null,
        [Description(ProfileDescription)] string? environment_profile = null,
        [Description(ToolResultFactory.FullArgumentDescription)] bool full = true)
    {
        var request = BuildStartRequest(runbook_id, ticket_id, inputs, environment, environment_profile);
        var response = await api.PostAsync(SessionsPath + "/preview", request);
        if (!response.IsSuccess)
            return ToolResultFactory.FromErrorResponse(response);
        var preview = full ? response.Json : McpSessionSummarizer.SummarizePreview(response.Json);
        if (preview.ContainsKey("awaits_worker"))
            preview["warnings"]!.AsArray().Insert(0, JsonValue.Create("No eligible worker is connected. The run would wait in the queue until one connects."));
        return ToolResultFactory.FromJson(preview);
    }

    [McpServerTool(Name = "start_run", Title = "Start a run", Destructive = true, Idempotent = false, OpenWorld = true)]
    [Description(
        "Starts a runbook. Policy determines which steps run immediately and which need human approval. Approvers see your reason.")]
    public async Task<CallToolResult> StartSessionAsync(
        [Description("The runbook ID.")] string runbook_id,
        [Description("One or two sentences for the approvers: what you observed and what you expect to change.")]
            string reason,
        [Description("The ticket ID, e.g. INC-1234. Reads need none. A ticket can have only one active run.")] string? ticket_id = null,
        [Description(InputsDescription)] JsonObject? inputs = null,
        [Description(EnvironmentDescription)] string? environment = null,
        [Description(ProfileDescription)] string? environment_profile = null,
        [Description("An idempotency key that you choose. Retrying with the same key does not start a second run.")]
            string? request_id = null,
        [Description("The expected benefit of the run, if your organization requires it.")] string? expected_outcome = null,
        [Description("The security impact of the run, if your organization requires it.")] string? security_effect = null,
        [Description(ToolResultFactory.FullArgumentDescription)] bool full = true
    )
    {
        var request = BuildStartRequest(runbook_id, ticket_id, inputs, environment, environment_profile);
        request["reason"] = reason;
        if (!string.IsNullOrEmpty(expected_outcome)) request["expected_outcome"] = expected_outcome;
        if (!string.IsNullOrEmpty(security_effect)) request["security_effect"] = security_effect;
        if (!string.IsNullOrEmpty(request_id)) request["idempotency_key"] = request_id;
        var response = await api.PostAsync(SessionsPath, request, McpSessionWaiter.SelectView(full));
        if (!response.IsSuccess) return ToolResultFactory.FromErrorResponse(response);
        var started = response.Json;
        var summary = McpSessionSummarizer.SummarizeSession(started);
        advisor.AddTo(summary, started);
        return ToolResultFactory.FromJson(summary);
    }

    [McpServerTool(Name = "get_run", Title = "Follow a run", ReadOnly = true, OpenWorld = false)]
    [Description(
        "Returns a run's status: its steps, failures, pending approvals and latest output. The tool can wait until the run finishes or needs human input. "
            + "If an approval is already pending, the tool waits for the approver's decision and then for the step's result."
    )]
    public Task<CallToolResult> GetSessionAsync(
        RequestContext<CallToolRequestParams> call,
        [Description("The run ID.")] long run,
        [Description("How many seconds to wait: up to 50, or up to 600 if the client supports progress notifications.")] long wait_seconds = 0,
        [Description("Set to false for a brief response of bounded size. Use this for runs on many hosts.")] bool full = true) =>
        waiter.WaitForStatusAsync(run, wait_seconds, waitThroughApprovals: false, call, full);

    [McpServerTool(Name = "list_runs", Title = "List runs", ReadOnly = true, OpenWorld = false)]
    [Description("Lists the most recent runs that match the filters. To see what changed on a host, cluster or database, name it and set changes.")]
    public async Task<CallToolResult> ListSessionsAsync(
        [Description("Filter by ticket ID.")] string? ticket_id = null,
        [Description(
            "Filter by state: queued, assigning_worker, executing, waiting_for_approval, paused, rollback, completed, failed, cancelled."
        )]
            string? state = null,
        [Description("Filter by the user or service account that requested the run.")] string? requested_by = null,
        [Description("Search commands, paths, tables, targets and tickets.")] string? text = null,
        [Description("Filter by host name.")] string? host = null,
        [Description("Filter by Kubernetes cluster name.")] string? cluster = null,
        [Description("Filter by database name.")] string? database = null,
        [Description("List only runs that plan a change. Their state shows whether it was made.")] bool changes = false,
        [Description(ToolResultFactory.FullArgumentDescription)] bool full = true
    )
    {
        var response = await api.GetAsync(
            SessionsPath, ("ticket_id", ticket_id), ("state", state), ("requested_by", requested_by), ("limit", "20"),
            ("text", text), ("host", host), ("cluster", cluster), ("database", database), ("changes", changes ? "true" : null),
            McpSessionWaiter.SelectView(full));
        if (!response.IsSuccess) return ToolResultFactory.FromErrorResponse(response);
        var runs = new JsonArray();
        foreach (var item in response.Json["items"]!.AsArray().Select(s => s!.AsObject()))
            runs.Add(full ? McpSessionSummarizer.SummarizeSession(item) : McpBriefSummarizer.SummarizeListItem(item, await FindListedRunAsync(item)));
        return ToolResultFactory.FromJson(runs);
    }

    /// <summary>
    /// Returns the brief form of a listed run, for its steps and pending approval. Returns null if the caller cannot open the run, or if the
    /// run is large and is not waiting for approval.
    /// </summary>
    private async Task<JsonObject?> FindListedRunAsync(JsonObject item)
    {
        // Requesting a run that is outside the caller's environments would be audited as a denied request.
        if (item["title"]?.ToString() == OutOfScopeRedactor.HiddenPlaceholder) return null;
        if (item["progress"]?["steps"]?.GetValue<int>() > MaxListedSteps && item["state"]!.ToString() != "waiting_for_approval") return null;
        var response = await api.GetAsync(SessionsPath + "/{id}", ("id", item["session_id"]!.ToString()), McpSessionWaiter.SelectView(full: false));
        return response.IsSuccess ? response.Json : null;
    }

    [McpServerTool(Name = "read_output", Title = "Read a step's output", ReadOnly = true, OpenWorld = false)]
    [Description("Returns the last 32 KiB of a step's output, or the output starting at a given byte offset. Secrets are masked.")]
    public async Task<CallToolResult> ReadStepOutputAsync(
        [Description("The run ID.")] long run,
        [Description("The step number, starting at 1.")] long step,
        [Description("For a step that runs on several hosts, return only this host's output.")] string? host = null,
        [Description("The byte offset to start from. Default: the last part of the output.")] long? offset = null)
    {
        const string Route = SessionsPath + "/{id}/steps/{step}/output";
        var startOffset = offset ?? 0;
        if (offset is null)
        {
            var head = await api.GetAsync(Route, ("id", FormatInvariant(run)), ("step", FormatInvariant(step)), ("host", host), ("limit", "1"));
            if (!head.IsSuccess) return ToolResultFactory.FromErrorResponse(head);
            startOffset = Math.Max(0, long.Parse(head.Headers["X-Output-Total"]!, CultureInfo.InvariantCulture) - MaxOutputBytes);
        }

        var response = await api.GetAsync(
            Route,
            ("id", FormatInvariant(run)),
            ("step", FormatInvariant(step)),
            ("host", host),
            ("offset", FormatInvariant(startOffset)),
            ("limit", FormatInvariant(MaxOutputBytes))
        );
        if (!response.IsSuccess) return ToolResultFactory.FromErrorResponse(response);
        var steps = await api.GetAsync(SessionsPath + "/{id}/steps", ("id", FormatInvariant(run)), ("from", FormatInvariant(step)), ("limit", "1"));
        var isSandboxed = steps.IsSuccess && OutputTailFormatter.RunsInSandbox(steps.Json["items"]!.AsArray().FirstOrDefault());
        var heading = $"Step {step} of run {run}, from byte {startOffset} of {response.Headers["X-Output-Total"]}.";
        return ToolResultFactory.FromProgramOutput(isSandboxed ? $"{heading} {OutputTailFormatter.SandboxNotice}" : heading, response.Body);
    }

    [McpServerTool(Name = "cancel_run", Title = "Cancel a run", Destructive = true, Idempotent = true, OpenWorld = false)]
    [Description("Cancels a run immediately. Completed steps are not rolled back.")]
    public async Task<CallToolResult> CancelSessionAsync(
        [Description("The run ID.")] long run,
        [Description("The reason for cancelling.")] string reason,
        [Description(ToolResultFactory.FullArgumentDescription)] bool full = true)
    {
        var response = await api.PostAsync(
            SessionsPath + "/{id}/cancel", new JsonObject { ["reason"] = reason }, ("id", FormatInvariant(run)), McpSessionWaiter.SelectView(full));
        return response.IsSuccess
            ? ToolResultFactory.FromJson(McpSessionSummarizer.SummarizeSession(response.Json))
            : ToolResultFactory.FromErrorResponse(response);
    }

    [McpServerTool(Name = "take_over_lock", Title = "Take over a paused run's lock", Destructive = true, Idempotent = true, OpenWorld = false)]
    [Description("Lets a waiting run take over the locks in its takeover_offers. Approvers see this.")]
    public async Task<CallToolResult> TakeOverLockAsync(
        [Description("The waiting run's ID.")] long run,
        [Description("Why it cannot wait.")] string reason,
        [Description("After an unknown outcome: you checked that the paused run's command has ended.")] bool confirm_ended = false)
    {
        var body = new JsonObject { ["reason"] = reason, ["confirm_ended"] = confirm_ended };
        var response = await api.PostAsync(SessionsPath + "/{id}/takeover", body, ("id", FormatInvariant(run)), McpSessionWaiter.SelectView(false));
        return response.IsSuccess
            ? ToolResultFactory.FromJson(McpSessionSummarizer.SummarizeSession(response.Json))
            : ToolResultFactory.FromErrorResponse(response);
    }

    private static JsonObject BuildStartRequest(string runbookId, string? ticketId, JsonObject? inputs, string? environment, string? profile)
    {
        var request = new JsonObject { ["runbook_id"] = runbookId, ["infer_environment"] = true };
        if (!string.IsNullOrEmpty(ticketId)) request["ticket_id"] = ticketId;
        if (!string.IsNullOrEmpty(environment)) request["environment"] = environment;
        if (inputs is not null) request["inputs"] = inputs.DeepClone();
        if (!string.IsNullOrEmpty(profile)) request["environment_profile"] = profile;
        return request;
    }

    private static string FormatInvariant(long number) => number.ToString(CultureInfo.InvariantCulture);
}
