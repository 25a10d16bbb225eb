namespace Cavra.Actors.Installation.Runtime;

/// <summary>Runs the code of a typical command while a packaged program starts, so that the first user does not wait for it to load.</summary>
public static class StartupWarmUp
{
    private static readonly TimeSpan WarmUpTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Starts the warm-up in the background, if Directory.Build.targets enabled it. The task never fails.</summary>
    public static async Task RunIfEnabledAsync(Func<CancellationToken, Task> warmUp, Action<Exception> reportFailure)
    {
        if (!AppContext.TryGetSwitch("Cavra.WarmUp", out var isEnabled) || !isEnabled) return;
        using var timeout = new CancellationTokenSource(WarmUpTimeout);
        try
        {
            await Task.Run(() => warmUp(timeout.Token), timeout.Token);
        }
        catch (Exception e)
        {
            reportFailure(e);
        }
    }
}
