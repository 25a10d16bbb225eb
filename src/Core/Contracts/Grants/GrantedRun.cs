using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Grants;

/// <summary>A run that was approved before its start window. Its own approval binds the commands, targets and previews.</summary>
/// <param name="SessionId">The run's ID.</param>
/// <param name="RunbookId">The runbook's ID.</param>
/// <param name="Window">When the run starts.</param>
[GenerateSerializer, Alias("cavra.granted-run"), Immutable]
public sealed record GrantedRun(SessionId SessionId, string RunbookId, RunWindow Window);
