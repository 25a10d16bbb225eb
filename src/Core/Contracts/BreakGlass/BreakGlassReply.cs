using Cavra.Actors.Wire;

namespace Cavra.Actors.BreakGlass;

/// <summary>The result of a break-glass command.</summary>
[GenerateSerializer, Alias("cavra.break-glass-reply"), Immutable]
public sealed record BreakGlassReply(BreakGlassItem? Item, Refusal? Refusal = null);
