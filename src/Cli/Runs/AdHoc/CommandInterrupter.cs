using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Runs.AdHoc;

/// <summary>Handles Ctrl-C for a command: a read stops, and an unstarted change is withdrawn. Killing a started change could do more harm.</summary>
internal static class CommandInterrupter
{
    private const string Reason = "interrupted in the terminal";

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Lets a request outlast Ctrl-C for a moment, because its response is needed to withdraw the run.</summary>
    internal static async Task<T> FinishRequestAsync<T>(ApiCommandContext call, Func<ApiCommandContext, Task<T>> send)
    {
        using var abandon = new CancellationTokenSource();
        await using var registration = call.CancellationToken.Register(() => abandon.CancelAfter(RequestTimeout));
        try
        {
            return await send(call with { CancellationToken = abandon.Token });
        }
        catch (OperationCanceledException) when (abandon.IsCancellationRequested)
        {
            throw new UnknownOutcomeException($"the server did not answer, so a run may still be active. Check with: {CliExecutable.Name} run list");
        }
    }

    /// <summary>Reports what became of the run, and returns the exit code.</summary>
    internal static async Task<int> InterruptAsync(ApiCommandContext call, SessionView run)
    {
        var id = run.SessionId;
        var status = "is still active";
        try
        {
            if (!ShutdownSignalHandler.IsTerminated)
            {
                var ended = await FinishRequestAsync(call, patient => CancelAsync(patient, id));
                // The run had finished its changes, and only followed a log.
                if (ended.State is "completed" or "failed")
                    return ExitCodes.FromSessionState(ended.State);
                var isRead = run.Steps.All(step => step.Effect.Action == "read");
                call.Printer.PrintStatus(isRead ? $"stopped run {id}" : $"withdrew run {id}; nothing was changed");
                return ExitCodes.Cancelled;
            }
        }
        catch (CliFailureException error) when (error.Code == ApiError.AlreadyEnded)
        {
            call.Printer.PrintStatus($"run {id} has already ended; for its outcome: {CliExecutable.Name} run show {id}");
            return ExitCodes.Failed;
        }
        catch (CliFailureException error)
        {
            status = error.Code == ApiError.NotAwaitingApproval ? "has started its change, and continues" : $"was not withdrawn ({error.Message})";
        }

        call.Printer.PrintStatus($"stopped watching; run {id} {status}. To cancel it: {CliExecutable.Name} run cancel {id} --reason TEXT");
        return ExitCodes.StillRunning;
    }

    private static Task<SessionView> CancelAsync(ApiCommandContext call, long id) =>
        call.Client.Executions[id].Cancel.PostAsync(new CancelRequest { Reason = Reason, OnlyBeforeChanges = true }, call.CancellationToken);
}
