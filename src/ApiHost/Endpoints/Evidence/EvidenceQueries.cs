using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.ApiHost.Endpoints.Evidence;

internal record EvidenceRangeQuery : IApiRequest
{
    [Required, Description("Include only runs requested at or after this time")]
    public DateTimeOffset Since { get; init; }

    [Description("Include only runs requested before this time")]
    public DateTimeOffset? Until { get; init; }

    [Description("Filter by environment")]
    public TargetEnvironment? Environment { get; init; }

    public SessionFilter ToFilter() => new() { Since = Since, Until = Until, Environment = Environment };

    /// <summary>Ends the range no later than now, so that an export excludes the runs that start during it, and therefore ends.</summary>
    public SessionFilter ToPastFilter(DateTimeOffset now) => ToFilter() with { Until = Until < now ? Until : now };
}

internal record EvidenceExportQuery : EvidenceRangeQuery
{
    [Description("Include only runs that made or requested a change")]
    public bool Changes { get; init; }
}

internal sealed record EvidenceListQuery : EvidenceExportQuery
{
    [Range(1, 200), Description("Page size (default: 50)")]
    public int Limit { get; init; } = PageQuery.DefaultLimit;

    [Description("The next_cursor value from the previous page")]
    public string? Cursor { get; init; }
}
