namespace Cavra.Actors.Hooks;

public static class HookTimeouts
{
    /// <summary>
    /// How long a repeating alert can go unreported before its waiting session is ended. Alertmanager and Grafana repeat an alert every
    /// four hours by default and send nothing when a user silences it.
    /// </summary>
    public static readonly TimeSpan AlertSilenceTimeout = TimeSpan.FromDays(1);
}
