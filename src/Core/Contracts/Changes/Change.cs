namespace Cavra.Actors.Changes;

/// <summary>A notification that one of a tenant's resources changed. It carries no details, so clients must fetch the resource again.</summary>
/// <param name="Type">One of <see cref="ChangeTypes"/>.</param>
/// <param name="Id">The resource's ID or name; null if several resources changed or the resource is unknown.</param>
/// <param name="At">When the change was made, according to the stored row.</param>
[GenerateSerializer, Alias("cavra.change"), Immutable]
public sealed record Change(string Type, string? Id, DateTimeOffset At);
