using Orleans.CodeGeneration;
using Orleans.Serialization.Invocation;

namespace Cavra.Actors.Simulation.Silos;

/// <summary>A grain call, wrapping the invokable object that Orleans' generated code creates.</summary>
internal abstract class GrainCall(VirtualSilo host, GrainId target, IInvokable invokable, InvokeMethodOptions options) : Request
{
    private protected Response? Answer;

    internal GrainId Target => target;

    internal bool IsOneWay => options.HasFlag(InvokeMethodOptions.OneWay);

    internal override CallFlags Flags =>
        (options.HasFlag(InvokeMethodOptions.AlwaysInterleave) ? CallFlags.AlwaysInterleave : CallFlags.None)
        | (options.HasFlag(InvokeMethodOptions.ReadOnly) ? CallFlags.ReadOnly : CallFlags.None);

    internal override bool IsInternal => false;

    internal override bool MayForward => true;

    internal override string Describe() => $"{invokable.GetInterfaceType().Name}.{invokable.GetMethodName()}({target.Key})";

    protected sealed override Task Invoke()
    {
        invokable.SetTarget(Queue!.TargetOf(this));
        var answer = invokable.Invoke();
        if (!answer.IsCompleted) return Await(answer);
        Answer = answer.GetAwaiter().GetResult();
        return Task.CompletedTask;
    }

    private async Task Await(ValueTask<Response> answer) => Answer = await answer;

    protected sealed override void Settle(Task outcome)
    {
        var error = outcome.IsCompletedSuccessfully ? Answer!.Exception : Outcomes.ErrorOf(outcome);
        if (error is not null) Queue!.CallFailed(this, error);
        if (!IsOneWay) SettlePromise(error);
        else if (error is not null) host.Log.OneWayFailed(Describe(), error);
    }

    protected abstract void SettlePromise(Exception? error);
}

internal sealed class GrainCall<T>(VirtualSilo host, GrainId target, IInvokable invokable, InvokeMethodOptions options)
    : GrainCall(host, target, invokable, options)
{
    private readonly TaskCompletionSource<T?> _promise = new();

    internal Task<T?> Promise => _promise.Task;

    internal override void Fail(Exception error) => _promise.TrySetException(error);

    protected override void SettlePromise(Exception? error)
    {
        if (error is not null) _promise.TrySetException(error);
        else _promise.TrySetResult(Answer!.GetResult<T>());
    }
}

internal static class Outcomes
{
    internal static Exception ErrorOf(Task task) => task.Exception?.InnerException ?? new TaskCanceledException(task);

    internal static void TrySetFromTask(this TaskCompletionSource promise, Task outcome)
    {
        if (outcome.IsCompletedSuccessfully) promise.TrySetResult();
        else promise.TrySetException(ErrorOf(outcome));
    }
}

public sealed class GrainOverloadedException(string message) : OrleansException(message);

public sealed class GrainHostUnavailableException(string message) : OrleansException(message);

public sealed class GrainCallDeadlockException(string message) : TimeoutException(message);
