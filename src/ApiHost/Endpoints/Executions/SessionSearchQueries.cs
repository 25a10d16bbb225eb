using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Validation;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;

namespace Cavra.Actors.ApiHost.Endpoints.Executions;

/// <summary>The filters that the list, the counts and the histogram of runs share.</summary>
internal record RunFilterQuery : IApiRequest, IValidatableObject
{
    [Description("Filter by ticket ID")]
    public string? TicketId { get; init; }

    [Description("Filter by environment")]
    public TargetEnvironment? Environment { get; init; }

    [Description("Filter by worker")]
    public string? WorkerId { get; init; }

    [Description("Filter by requester")]
    public string? RequestedBy { get; init; }

    [Description("Filter by what triggered the run")]
    public SessionSource? Source { get; init; }

    [Description("Include only runs created at or after this time")]
    public DateTimeOffset? Since { get; init; }

    [Description("Include only runs created before this time")]
    public DateTimeOffset? Until { get; init; }

    [Description("Filter by runbook ID")]
    public string? RunbookId { get; init; }

    [Range(1, long.MaxValue), Description("Include only ad hoc commands from the investigation or paused run with this ID")]
    public long? ParentId { get; init; }

    [Description("Include only runs that targeted this inventory host in the last 30 days")]
    public string? Host { get; init; }

    [Description("Search the ticket, runbook ID, runbook title and requester for this text, and commands, targets, paths and tables for its words")]
    public string? Text { get; init; }

    [Description("Include only runs that target this Kubernetes cluster")]
    public string? Cluster { get; init; }

    [Description("Include only runs that target this database")]
    public string? Database { get; init; }

    [Description("Include only runs that have this target of any kind, as KIND/NAME")]
    public string? Target { get; init; }

    [Description("Include only runs that plan a change, to the host, cluster or database if one is given. The 30-day limit does not apply")]
    public bool Changes { get; init; }

    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        var errors = new FieldErrors();
        if (Target is not null && TargetReference.Parse(Target) is null) errors.Fail("target", "must be KIND/NAME, such as cluster/prod-eu");
        return errors;
    }

    public SessionFilter ToFilter() => new()
    {
        TicketId = TicketId,
        Environment = Environment,
        WorkerId = WorkerId is null ? null : new WorkerId(WorkerId),
        RequestedBy = RequestedBy,
        Source = Source,
        RunbookId = RunbookId is AdHocCommand.RunbookId or PlannedUndo.RunbookId ? RunbookId : RunbookIds.Normalize(RunbookId),
        ParentId = ParentId is { } parent ? new SessionId(parent) : null,
        Host = Host,
        Targets = [.. TargetReference.FromFields(Cluster, Database, Target)],
        OnlyChanges = Changes,
        Since = Since,
        Until = Until,
        Text = Text,
    };
}

internal sealed record RunListQuery : RunFilterQuery
{
    [Description("Filter by state")]
    public SessionState? State { get; init; }

    [Description("Set to false to omit steps and approvals. Progress and failure details are always included")]
    public bool? Steps { get; init; }

    [AllowedValues(ViewParameter.Full, ViewParameter.Brief)]
    [Description("Set to brief to omit steps and approvals, and limit the size of the progress (default: full)")]
    public string? View { get; init; }

    [Range(1, 200), Description("Page size (default: 50)")]
    public int Limit { get; init; } = PageQuery.DefaultLimit;

    [Description("The next_cursor value from the previous page")]
    public string? Cursor { get; init; }
}

internal sealed record RunHistogramQuery : RunFilterQuery
{
    [Description("Filter by state")]
    public SessionState? State { get; init; }

    [Range(60, int.MaxValue), Description("Interval length in seconds, at least 60 (default: 3600). The time range can span at most 1,000 intervals")]
    public int Interval { get; init; } = 3600;
}
