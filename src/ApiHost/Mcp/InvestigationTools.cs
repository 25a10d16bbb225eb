using System.ComponentModel;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Cavra.Actors.Clouds;
using Cavra.Actors.Targets;
using ModelContextProtocol.Protocol;
using ModelContextProtocol.Server;

namespace Cavra.Actors.ApiHost.Mcp;

/// <summary>
/// MCP tools for tickets that no runbook covers. An AI agent can run ad hoc commands under the same rules as a person in an investigation.
/// </summary>
[McpServerToolType]
internal sealed class InvestigationTools(InProcessApiClient api, McpSessionWaiter waiter)
{
    private const string InvestigationsPath = "/api/v1/investigations";

    [McpServerTool(Name = "run_commands", Title = "Run commands", Destructive = true, Idempotent = false, OpenWorld = true)]
    [Description(
        "Runs ad hoc commands in order and returns their output. Use it when no runbook matches the ticket. "
            + "Read-only commands run immediately if policy allows. One human approval covers all commands in the call, "
            + "so send a change together with its follow-up checks. The tool waits for the approval and the result."
    )]
    public async Task<CallToolResult> RunCommandsAsync(
        RequestContext<CallToolRequestParams> call,
        [Description("One or two sentences for the approvers: what you observed and what you expect to happen.")] string reason,
        [Description("Up to 20 commands. The run stops at the first failure, unless a read failed and only reads remain.")] CommandToRun[] commands,
        [Description("The ticket ID, e.g. INC-1234. Reads need none.")] string? ticket_id = null,
        [Description(RunTools.EnvironmentDescription)] string? environment = null,
        [Description("Opens the ticket's investigation with this profile, e.g. prod-critical.")] string? environment_profile = null,
        [Description("An idempotency key that you choose. Retrying with the same key does not run the commands again.")]
            string? request_id = null,
        [Description("How many seconds to wait: up to 50, or up to 600 if the client supports progress notifications. Call get_run to keep waiting.")]
            long wait_seconds = McpSessionWaiter.MaxWaitSecondsWithProgress,
        [Description("Makes the preview a separate step. Changes are previewed either way.")] bool diff = false)
    {
        if (commands.Length == 0) return ToolResultFactory.ForInvalidArgument("commands", "must have at least one command");
        var body = commands[0].ToJson();
        body["reason"] = reason;
        if (diff) body["diff"] = true;
        if (!string.IsNullOrEmpty(ticket_id)) body["ticket_id"] = ticket_id;
        if (!string.IsNullOrEmpty(environment)) body["environment"] = environment;
        if (!string.IsNullOrEmpty(request_id)) body["idempotency_key"] = request_id;
        if (commands.Length > 1) body["then"] = new JsonArray([.. commands.Skip(1).Select(c => c.ToJson())]);
        if (!string.IsNullOrEmpty(environment_profile))
        {
            if (string.IsNullOrEmpty(ticket_id))
                return ToolResultFactory.ForInvalidArgument("environment_profile", "needs a ticket_id. Without a ticket, use environment");
            var opened = await api.PostAsync(
                InvestigationsPath, new JsonObject { ["ticket_id"] = ticket_id, ["reason"] = reason, ["environment_profile"] = environment_profile });
            if (!opened.IsSuccess) return ToolResultFactory.FromErrorResponse(opened);
        }

        var started = await api.PostAsync("/api/v1/commands", body);
        return started.IsSuccess
            ? await waiter.WaitForStatusAsync(started.Json["session_id"]!.GetValue<long>(), wait_seconds, waitThroughApprovals: true, call)
            : ToolResultFactory.FromErrorResponse(started);
    }

    [McpServerTool(Name = "list_kube_clusters", Title = "List Kubernetes clusters", ReadOnly = true, OpenWorld = false)]
    [Description("Lists the Kubernetes clusters that run_commands can use, with their environments and allowed namespaces.")]
    public async Task<CallToolResult> ListKubeClustersAsync(
        [Description("The next_cursor value from the previous page.")] string? cursor = null)
    {
        var response = await api.GetAsync("/api/v1/kube-clusters", ("limit", "200"), ("cursor", cursor));
        return ToolResultFactory.FromPage(response, "name", "environment", "default_namespace", "namespaces", "labels");
    }

    [McpServerTool(Name = "list_clouds", Title = "List clouds", ReadOnly = true, OpenWorld = false)]
    [Description("Lists the cloud accounts that run_commands can use, with their programs.")]
    public async Task<CallToolResult> ListCloudsAsync([Description("The next_cursor value from the previous page.")] string? cursor = null)
    {
        var response = await api.GetAsync("/api/v1/clouds", ("limit", "200"), ("cursor", cursor));
        return ToolResultFactory.FromPage(response, "name", "environment", "provider", "programs", "labels");
    }

    [McpServerTool(Name = "close_investigation", Title = "Close an investigation", Destructive = false, Idempotent = true, OpenWorld = false)]
    [Description("Closes the investigation for a ticket and records the outcome.")]
    public async Task<CallToolResult> CloseInvestigationAsync(
        [Description("The ticket ID.")] string ticket_id,
        [Description("A one-sentence summary of the outcome.")] string outcome)
    {
        var response = await api.GetAsync(InvestigationsPath, ("ticket_id", ticket_id), ("state", "open"), ("limit", "1"));
        if (!response.IsSuccess) return ToolResultFactory.FromErrorResponse(response);
        if (response.Json["items"]!.AsArray() is not [{ } investigation])
            return ToolResultFactory.ForInvalidArgument("ticket_id", "has no open investigation");
        var closed = await api.PostAsync(
            InvestigationsPath + "/{id}/close", new() { ["outcome"] = outcome }, ("id", investigation["investigation_id"]!.ToString()));
        return closed.IsSuccess ? ToolResultFactory.FromJson(new JsonObject { ["closed"] = ticket_id }) : ToolResultFactory.FromErrorResponse(closed);
    }
}

/// <summary>An ad hoc command in a <c>run_commands</c> tool call.</summary>
internal sealed record CommandToRun
{
    [JsonPropertyName("command"), Description("The shell command to run.")]
    public required string Command { get; init; }

    [JsonPropertyName("hosts"), Description("Host names, or selectors such as role=web. If omitted, the command runs in an empty sandbox on a worker.")]
    public string[]? Hosts { get; init; }

    [JsonPropertyName("cluster"), Description("The Kubernetes cluster for kubectl, oc and helm (see list_kube_clusters). Use instead of hosts.")]
    public string? Cluster { get; init; }

    [JsonPropertyName("cloud"), Description("The cloud account for aws, gcloud and similar programs (see list_clouds). Use instead of hosts.")]
    public string? Cloud { get; init; }

    [JsonPropertyName("rollback"), Description("The shell command that rolls back this command's change, if it makes one. Specify 'auto' to restore the changed files, services or Kubernetes objects.")]
    public string? Rollback { get; init; }

    [JsonPropertyName("no_rollback"), Description("The reason why the change cannot be rolled back. Set this only for an irreversible change.")]
    public string? NoRollback { get; init; }

    [JsonPropertyName("guard"), Description("For firewall and network changes: the host runs the rollback unless a new login works.")]
    public bool? IsGuarded { get; init; }

    [JsonPropertyName("timeout"), Description("The time limit, e.g. 20m, which approvers see. By default, the command is terminated after 5m.")]
    public string? Timeout { get; init; }

    /// <summary>Converts the command to the API's request format.</summary>
    public JsonObject ToJson()
    {
        var json = new JsonObject { ["command"] = Command };
        if (Hosts is { Length: > 0 }) json["hosts"] = new JsonArray([.. Hosts.Select(h => JsonValue.Create(h))]);
        if (!string.IsNullOrEmpty(Cluster)) json["cluster"] = Cluster;
        if (!string.IsNullOrEmpty(Cloud)) json[TargetReference.Field] = new TargetReference(InventoryCloud.KindName, Cloud).ToString();
        if (Rollback is not null) json["rollback"] = Rollback;
        if (!string.IsNullOrEmpty(Timeout)) json["timeout"] = Timeout;
        if (IsGuarded == true) json["guard"] = true;
        if (NoRollback is not null) json["no_rollback"] = NoRollback;
        return json;
    }
}
