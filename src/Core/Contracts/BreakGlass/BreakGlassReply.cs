using Cavra.Actors.Wire;

namespace Cavra.Actors.BreakGlass;

/// <summary>How a command ended.</summary>
[GenerateSerializer, Alias("cavra.break-glass-reply"), Immutable]
public sealed record BreakGlassReply(BreakGlassItem? Item, Refusal? Refusal = null);
