namespace Cavra.Actors.Hooks;

/// <summary>How long hooks wait.</summary>
public static class HookTimes
{
    /// <summary>
    /// How long a repeated alert may be silent before its waiting run ends. Alertmanager and Grafana repeat an alert every four hours unless told
    /// otherwise, and say nothing when somebody silences it.
    /// </summary>
    public static readonly TimeSpan LongestSilence = TimeSpan.FromDays(1);
}
