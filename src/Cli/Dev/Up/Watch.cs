using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Dev.Up;

/// <summary>Keeps one process running by restarting it when it exits. The restart delay grows from 1 to 10 seconds.</summary>
internal sealed class Watch(CliContext context, Func<ChildProgram> program, Action changed) : IDisposable
{
    private const int LongestWaitSeconds = 10;

    // The restart delay is reset once a process has run for this long.
    private static readonly TimeSpan Healthy = TimeSpan.FromMinutes(1);
    private long _startedAt;

    /// <summary>The current process, or null before the first start.</summary>
    internal Child Current { get; private set; } = null!;

    /// <summary>The restart loop, which runs until supervision is canceled.</summary>
    internal Task Loop { get; private set; } = Task.CompletedTask;

    internal void Start()
    {
        _startedAt = context.Time.GetTimestamp();
        Current = Child.Start(program());
        changed();
    }

    internal void Supervise(CancellationToken cancellationToken) => Loop = SuperviseAsync(cancellationToken);

    internal async Task StopAsync(TimeSpan patience, CancellationToken cancellationToken)
    {
        try
        {
            await Loop;
        }
        catch (OperationCanceledException)
        {
            // Cancellation is the normal way for the restart loop to end.
        }
        if (Current is not null && !await Current.StopAsync(patience, cancellationToken)) Say(
            $"{Current.Program.Name} did not stop in time and was killed");
    }

    public void Dispose() => Current?.Dispose();

    private async Task SuperviseAsync(CancellationToken cancellationToken)
    {
        var failures = 0;
        while (true)
        {
            await Current.ExitAsync(cancellationToken);
            if (context.Time.GetElapsedTime(_startedAt) > Healthy) failures = 0;
            var wait = TimeSpan.FromSeconds(Math.Min(++failures, LongestWaitSeconds));
            Say(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"{Current.Program.Name} (process {Current.Id}) exited with code {Current.ExitCode}; restarting in {wait.TotalSeconds:0} s"
                )
            );
            foreach (var line in Current.ExitCode == 137 ? [] : Current.LastWords(4))
                Say("  " + line);
            await context.Delay(wait, cancellationToken);
            Current.Dispose();
            Start();
            Say(string.Create(CultureInfo.InvariantCulture, $"{Current.Program.Name} restarted (process {Current.Id})"));
        }
    }

    private void Say(string text) => context.Out.WriteLine("cavra: " + SafeText.Line(text));
}
