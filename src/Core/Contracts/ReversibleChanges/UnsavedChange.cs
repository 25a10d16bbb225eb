namespace Cavra.Actors.Sessions;

/// <summary>Why a target cannot save a change whose undo is optional.</summary>
/// <param name="Reason">The cause, with the size of the change. It quotes no values.</param>
/// <param name="DestroysData">Whether the change overwrites or deletes more than can be saved.</param>
[GenerateSerializer, Alias("cavra.unsaved-change"), Immutable]
public sealed record UnsavedChange(string Reason, bool DestroysData);
