using System.Diagnostics;
using System.Runtime.CompilerServices;

namespace Cavra.Actors.Testing;

/// <summary>Checks a condition until it is true. After the timeout, throws a <see cref="TimeoutException"/> that names the condition.</summary>
/// <param name="timeout">The limit for each wait, including a check that is still running.</param>
/// <param name="interval">
/// The pause after a check. It grows to five times that in a long wait, so that checks do not slow down what they wait for. With zero, the
/// poller only yields.
/// </param>
public sealed class Poller(TimeSpan timeout, TimeSpan interval)
{
    /// <summary>Returns diagnostics for the timeout message, such as the end of a log.</summary>
    public Func<string>? DescribeState { get; init; }

    /// <summary>Waits until the condition is true. By default, the timeout message quotes the condition's source code.</summary>
    public Task UntilAsync(Func<bool> condition, [CallerArgumentExpression(nameof(condition))] string description = "") =>
        PollUntilTrueAsync(_ => Task.FromResult(condition()), () => description);

    /// <inheritdoc cref="UntilAsync(Func{bool}, string)"/>
    public Task UntilAsync(Func<Task<bool>> condition, [CallerArgumentExpression(nameof(condition))] string description = "") =>
        PollUntilTrueAsync(_ => condition(), () => description);

    /// <summary>Waits until the condition is true. The condition's token is canceled at the timeout.</summary>
    public Task UntilAsync(Func<CancellationToken, Task<bool>> condition, [CallerArgumentExpression(nameof(condition))] string description = "") =>
        PollUntilTrueAsync(condition, () => description);

    /// <summary>Returns the first value that meets the condition. The timeout message includes the last value that was read.</summary>
    public async Task<T> ReadUntilAsync<T>(
        Func<Task<T>> read, Func<T, bool> condition, [CallerArgumentExpression(nameof(condition))] string description = "")
    {
        T last = default!;
        await PollUntilTrueAsync(async _ => condition(last = await read()), () => $"{description}\nLast value: {last}");
        return last;
    }

    private async Task PollUntilTrueAsync(Func<CancellationToken, Task<bool>> condition, Func<string> getDescription)
    {
        using var deadline = new CancellationTokenSource(timeout);
        var started = Stopwatch.GetTimestamp();
        try
        {
            while (!await condition(deadline.Token).WaitAsync(deadline.Token))
            {
                deadline.Token.ThrowIfCancellationRequested();
                if (interval == TimeSpan.Zero) await Task.Yield();
                else await WaitForNextCheckAsync(Stopwatch.GetElapsedTime(started), deadline.Token);
            }
        }
        catch (OperationCanceledException error) when (deadline.IsCancellationRequested)
        {
            throw new TimeoutException($"Timed out after {timeout} while waiting for: {getDescription()}\n{DescribeState?.Invoke()}".TrimEnd(), error);
        }
    }

    private async Task WaitForNextCheckAsync(TimeSpan waited, CancellationToken cancellationToken)
    {
        using var timer = new PeriodicTimer(interval * Math.Clamp(waited / interval / 8, 1, 5));
        await timer.WaitForNextTickAsync(cancellationToken);
    }
}
