using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Dev.Up;

/// <summary>Keeps one process running by restarting it when it exits. The restart delay grows from 1 to 10 seconds.</summary>
internal sealed class SupervisedProcess(CliContext context, Func<ChildProgramStartInfo> createStartInfo, Action onStarted) : IDisposable
{
    private const int MaxRestartDelaySeconds = 10;

    // The restart delay is reset once a process has run for this long.
    private static readonly TimeSpan MinHealthyUptime = TimeSpan.FromMinutes(1);
    private long _startedAt;

    /// <summary>The current process, or null before the first start.</summary>
    internal LocalChildProcess Current { get; private set; } = null!;

    /// <summary>The restart loop, which runs until supervision is canceled.</summary>
    internal Task SupervisionTask { get; private set; } = Task.CompletedTask;

    internal void Start()
    {
        _startedAt = context.Time.GetTimestamp();
        Current = LocalChildProcess.Start(createStartInfo());
        onStarted();
    }

    internal void StartSupervising(CancellationToken cancellationToken) => SupervisionTask = RestartOnExitAsync(cancellationToken);

    internal async Task StopAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        try
        {
            await SupervisionTask;
        }
        catch (OperationCanceledException)
        {
            // Cancellation is the normal way for the restart loop to end.
        }
        if (Current is not null && !await Current.StopAsync(timeout, cancellationToken)) PrintStatus(
            $"{Current.Program.Name} did not stop in time and was killed");
    }

    public void Dispose() => Current?.Dispose();

    private async Task RestartOnExitAsync(CancellationToken cancellationToken)
    {
        var failures = 0;
        while (true)
        {
            await Current.WaitForExitAsync(cancellationToken);
            if (context.Time.GetElapsedTime(_startedAt) > MinHealthyUptime) failures = 0;
            var delay = TimeSpan.FromSeconds(Math.Min(++failures, MaxRestartDelaySeconds));
            PrintStatus(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"{Current.Program.Name} (process {Current.Id}) exited with code {Current.ExitCode}; restarting in {delay.TotalSeconds:0} s"
                )
            );
            foreach (var line in Current.ExitCode == 137 ? [] : Current.ReadStderrTail(4))
                PrintStatus("  " + line);
            await context.Delay(delay, cancellationToken);
            Current.Dispose();
            Start();
            PrintStatus(string.Create(CultureInfo.InvariantCulture, $"{Current.Program.Name} restarted (process {Current.Id})"));
        }
    }

    private void PrintStatus(string text) => context.Out.WriteLine("cavra: " + TerminalTextEscaper.EscapeLine(text));
}
