namespace Cavra.Actors.Domain.OnCall;

/// <summary>A validated schedule of the on-call file: a rotation, a list of shifts, or a PagerDuty schedule.</summary>
/// <param name="Name">The name that quorums use.</param>
/// <param name="Tenant">The tenant, exactly as its tokens spell it.</param>
public sealed record OnCallSource(string Name, string Tenant)
{
    /// <summary>The rotation; null for other kinds.</summary>
    public OnCallRotation? Rotation { get; init; }

    /// <summary>The shifts listed in the file; empty for other kinds.</summary>
    public ImmutableArray<OnCallShift> Shifts { get; init; } = [];

    /// <summary>The PagerDuty schedule; null for other kinds.</summary>
    public PagerDutySource? PagerDuty { get; init; }
}

/// <summary>Settings for reading a schedule from PagerDuty.</summary>
/// <param name="Id">The PagerDuty schedule ID.</param>
/// <param name="TokenFile">The path of a file that contains a REST API key.</param>
/// <param name="Url">The REST API's base URL.</param>
/// <param name="People">Subjects by email address. Lookups ignore case.</param>
public sealed record PagerDutySource(string Id, string TokenFile, Uri Url, ImmutableDictionary<string, string> People);
