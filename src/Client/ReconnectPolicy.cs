namespace Cavra.Actors.Client;

/// <summary>How event streams back off. They give up after about five minutes without a connection.</summary>
internal static class ReconnectPolicy
{
    public const int MaxAttempts = 60;

    public static TimeSpan GetDelay(int failedAttempts) => TimeSpan.FromSeconds(failedAttempts switch
    {
        1 => 0.5,
        2 => 1,
        3 => 2,
        _ => 5,
    });
}
