using Cavra.Actors.ApiHost.Endpoints.Executions;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.ApiHost.Endpoints.Policy;

/// <summary>The body of a request for a policy suggestion.</summary>
/// <param name="Command">The command to allow. For a runbook or a page, its text is empty, and it gives the default target of the page's blocks.</param>
internal sealed record PolicySuggestionRequest(
    PlanRequest Plan, AdHocCommand Command, List<string> ReadOnlyCommands, int? InvestigationId, string? BlockId)
{
    private const int MaxReadOnlyCommands = 200;
    private const int MaxHosts = 100;
    private const int MaxNameLength = 256;
    private const int MaxIdLength = 200;

    public static PolicySuggestionRequest Read(JsonBody body, Actor actor)
    {
        var investigationId = body.ReadInt32("investigation_id", "The investigation whose profile and cluster apply to the command", 1, int.MaxValue);
        var profile = body.OneOf<EnvironmentProfile>("environment_profile", "The environment profile. Required unless environment or investigation_id is set");
        var environment = PlanRequestReader.ReadEnvironment(body, profile);
        if (!body.HasErrors && profile is null && environment is null && investigationId is null) body.Fail("environment_profile", "is required");
        var plan = new PlanRequest
        {
            Actor = actor,
            TicketId = "POLICY-SUGGEST",
            RunbookId = RunbookIds.Normalize(body.ReadName("runbook_id", "The ID of a saved runbook. Required unless draft or command is set", MaxIdLength)),
            Draft = body.ReadString("draft", "The source of an unsaved runbook, or any Markdown page", RunbookProposal.MaxSourceLength),
            EnvironmentProfile = profile ?? default,
            DerivesProfile = profile is null && investigationId is null,
            Environment = environment,
            InputsJson = PlanRequestReader.ReadInputs(body),
        };
        var command = new AdHocCommand(body.ReadString("command", "An ad hoc command", AdHocCommand.MaxTextLength) ?? "")
        {
            Hosts = [.. body.ReadNameList("hosts", "The hosts that the command or page runs on", MaxHosts, MaxNameLength) ?? []],
            Cluster = body.ReadName("cluster", "The Kubernetes cluster that the command or page uses", MaxNameLength),
            Namespace = body.ReadName("namespace", "The command's default Kubernetes namespace", MaxNameLength),
            Become = body.ReadName("become", "The user that the command or page runs as", MaxNameLength),
            Rollback = body.ReadString("rollback", "The command's rollback, which must also be allowed", AdHocCommand.MaxTextLength),
        };
        var readOnly = body.ReadNameList(
            "read_only", "Prefixes of the commands to treat as read-only, such as 'ceph status'", MaxReadOnlyCommands, MaxNameLength);
        var blockId = body.ReadName("block", "The ID of the investigation's notebook block that the command is for", MaxNameLength);
        return new(plan, command, readOnly ?? [], investigationId, blockId);
    }

    /// <summary>Reports the combinations of fields that name no subject, or several.</summary>
    public void ValidateSubject(JsonBody body)
    {
        if (body.HasErrors) return;
        if (new[] { Plan.RunbookId, Plan.Draft, Command.Text }.Count(subject => !string.IsNullOrEmpty(subject)) != 1)
            body.Fail("runbook_id", "specify exactly one of runbook_id, draft and command");
        else if (InvestigationId is not null && Command.Text.Length == 0) body.Fail("investigation_id", "requires 'command'");
        else if (BlockId is not null && InvestigationId is null) body.Fail("block", "requires 'investigation_id'");
    }

    /// <summary>Returns the inputs as the text that replaces a page's placeholders.</summary>
    public Dictionary<string, string> GetTextInputs() =>
        Plan.InputsJson.ToDictionary(input => input.Key, input => JsonElement.Parse(input.Value).ToString(), StringComparer.Ordinal);
}
