using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Dev.Up;

/// <summary>Keeps one program running: when it dies it is started again after 1 s, 2 s, ... 10 s.</summary>
internal sealed class Watch(CliContext context, Func<ChildProgram> program, Action changed) : IDisposable
{
    private const int LongestWaitSeconds = 10;

    // A program that ran this long is well again: the next wait is short.
    private static readonly TimeSpan Healthy = TimeSpan.FromMinutes(1);
    private long _startedAt;

    /// <summary>The running program; null until the first start.</summary>
    internal Child Current { get; private set; } = null!;

    /// <summary>Ends when the supervision is told to stop.</summary>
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
            // That is how it ends.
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
