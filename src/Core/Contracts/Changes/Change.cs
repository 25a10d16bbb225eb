namespace Cavra.Actors.Changes;

/// <summary>A hint that something of a tenant changed. It does not say how: readers ask for the thing again.</summary>
/// <param name="Type">One of <see cref="ChangeTypes"/>.</param>
/// <param name="Id">The thing's number or name; null for several or unknown ones.</param>
/// <param name="At">When it was decided, as its stored row says.</param>
[GenerateSerializer, Alias("cavra.change"), Immutable]
public sealed record Change(string Type, string? Id, DateTimeOffset At);
