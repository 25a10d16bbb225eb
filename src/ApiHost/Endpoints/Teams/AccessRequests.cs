using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using Cavra.Actors.Access;
using Cavra.Actors.ApiHost.Endpoints.Proposals;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Teams;

internal record AccessRemoval : IApiRequest
{
    [Masked(ProposalDecision.MaxTextLength), Description("The reason for the change")]
    public string? Reason { get; init; }
}

internal sealed record AccessRequest : AccessRemoval, IValidatableObject
{
    [Name(64), Description("The entry's ID (default: derived from the group)")]
    public string? Id { get; init; }

    [Required, Name(256), Description("A group or role, or account:NAME for a service account")]
    public string Group { get; init; } = "";

    [Name(2000), Description("A selector for hosts, clusters and databases")]
    public string? Targets { get; init; }

    [NameList(100, RunbookIds.MaxLength), Description("Runbook IDs. A final * matches the rest of an ID")]
    public ImmutableArray<string> Runbooks { get; init; } = [];

    [NameList(10, 32)]
    [Description("The allowed actions: view, run_runbooks, run_commands, approve, edit_runbooks (default: all except edit_runbooks)")]
    public string[]? Can { get; init; }

    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        if (Can is null) yield break;
        if (Can.Length == 0 || !Can.All(name => WireNames<AccessPermission>.TryParse(name, out _)))
            yield return new("must list one or more of " + WireNames<AccessPermission>.All, ["can"]);
    }

    public AccessEntry ToEntry() => new()
    {
        Id = Id ?? "",
        Group = Group,
        Targets = Targets,
        Runbooks = Runbooks,
        Can = [.. (Can ?? []).Select(name => WireNames<AccessPermission>.Parse(name)).Distinct().Order()],
    };
}

internal sealed record AccessExplanationQuery : IApiRequest, IValidatableObject
{
    [NameList(100, 256), Description("The name of a host, cluster or database. Repeat it for up to 100")]
    public ImmutableArray<string> Target { get; init; } = [];

    [Description("A runbook ID")]
    public string? Runbook { get; init; }

    [Description("A user, or account:NAME (default: the caller)")]
    public string? User { get; init; }

    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        if (Target.IsEmpty && Runbook is null) yield return new("is required without a runbook", ["target"]);
    }
}
