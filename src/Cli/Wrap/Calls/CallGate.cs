using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Cli.Wrap.State;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Wrap.Calls;

/// <summary>
/// Decides whether a call joins an earlier run, starts a change or is refused. A change is in the ledger before it is sent, and all attempts
/// share one idempotency key, so a call can be killed at any point.
/// </summary>
internal sealed class CallGate(CallContext context, string fingerprint, string ticket)
{
    /// <summary>How long the request of a killed call may still be on its way to the server.</summary>
    private static readonly TimeSpan InFlightTimeout = TimeSpan.FromMinutes(1);

    private readonly WrappedRuns _runs = new(context.Api, context.Settings);

    private DateTimeOffset Now => context.Console.Time.GetUtcNow();

    /// <summary>Returns the run of an identical call whose result has not been delivered, or null.</summary>
    internal async Task<(SessionView Run, CallRecord Record)?> TryJoinAsync()
    {
        var ledger = context.Folder.Read();
        if (ledger.Find(fingerprint) is not { } earlier || await _runs.FindAsync(earlier) is not { } run || !CanJoin(ledger, earlier, run))
            return null;
        context.Notify($"this call repeats run {run.SessionId}, so it gets that run's result and does not run again");
        return Remember(run, earlier);
    }

    /// <param name="send">Sends the request with an idempotency key.</param>
    internal async Task<(SessionView Run, CallRecord Record)> StartReadAsync(Func<string, Task<SessionView>> send)
    {
        var record = new CallRecord(fingerprint, _runs.CreateKey(), ticket, context.Script, IsChange: false)
        {
            ChangeCount = context.Folder.Read().ChangeCount,
        };
        return Remember(await send(record.Key), record);
    }

    /// <inheritdoc cref="StartReadAsync"/>
    internal async Task<(SessionView Run, CallRecord Record)> StartChangeAsync(Func<string, Task<SessionView>> send)
    {
        var settled = await CheckOtherChangesAsync();
        var key = _runs.CreateKey();
        var record = context.Folder.Update(ledger => Reserve(ledger, key, settled));
        try
        {
            return Remember(await send(record.Key), record);
        }
        catch (CliFailureException error) when (error.Code == ApiError.IdempotencyKeyReused)
        {
            // The request of an identical call has arrived first, and its uploads had other IDs.
            return Remember(await _runs.FindAsync(record) ?? throw new UnknownOutcomeException(error.Message), record);
        }
        catch (CliFailureException error) when (record.Key == key && IsCertainRefusal(error))
        {
            context.Folder.Update(ledger => ledger.Calls.RemoveAll(other => other.Key == key && other.Run is null));
            throw;
        }
    }

    /// <summary>A read that was withdrawn, or has ended before a later change, is repeated.</summary>
    private static bool CanJoin(CallLedger ledger, CallRecord record, SessionView run) =>
        record.IsChange || run.CompletedAt is null || (run.State != "cancelled" && record.ChangeCount == ledger.ChangeCount);

    private static bool IsCertainRefusal(CliFailureException error) => error is ApiUnreachableException or ServerTooOldException
        || (error is not UnknownOutcomeException && error.Details.Status is >= 400 and < 500 && error.Code != ApiError.IdempotencyInProgress);

    /// <param name="settled">The keys of the other changes that are known to have ended.</param>
    private CallRecord Reserve(CallLedger ledger, string key, HashSet<string> settled)
    {
        if (ledger.HasEnded)
            throw new CliFailureException("`cavra wrap` has ended, so nothing was sent.");
        CheckScript(ledger);
        if (ListOtherChanges(ledger).FirstOrDefault(other => !settled.Contains(other.Key)) is { } concurrent)
            throw CreatePendingError(concurrent.Run);
        var record = ledger.Find(fingerprint);
        if (record is not { IsChange: true })
        {
            ledger.Calls.RemoveAll(other => other.Fingerprint == fingerprint);
            ledger.Calls.Add(record = new(fingerprint, key, ticket, context.Script, IsChange: true));
            ledger.ChangeCount++;
        }

        record.WaitedAt = Now;
        record.IsAbandoned = false;
        return record;
    }

    private IEnumerable<CallRecord> ListOtherChanges(CallLedger ledger) =>
        ledger.Calls.Where(other => other is { IsChange: true, IsSettled: false } && other.Fingerprint != fingerprint);

    private void CheckScript(CallLedger ledger)
    {
        if (!ledger.StoppedScripts.TryGetValue(context.Script, out var cause))
            return;
        var advice = context.Settings.IsAgent ? "If the change is still right, send it in a new command." : "Start the script again.";
        throw new ChangeBlockedException("script_stopped", $"this script can make no more changes, because {cause}. Nothing was sent. {advice}");
    }

    /// <summary>Refuses the change unless all others have ended with a known outcome. Returns their keys.</summary>
    internal async Task<HashSet<string>> CheckOtherChangesAsync()
    {
        var ledger = context.Folder.Read();
        CheckScript(ledger);
        var settled = new HashSet<string>(StringComparer.Ordinal);
        foreach (var other in ListOtherChanges(ledger))
        {
            var run = await _runs.FindAsync(other);
            if (run is not null && WrappedRuns.HasUnknownOutcome(run))
            {
                throw new ChangeBlockedException(
                    "outcome_unknown",
                    $"nobody knows what run {run.SessionId} has changed, so nothing was sent. A person must check, and then start `cavra wrap` again.");
            }

            var hasEnded = run is null ? Now - other.WaitedAt > InFlightTimeout : run.CompletedAt is not null || run.Reason == "rejected";

            // A script that has lost a call does not know how it ended.
            if (!hasEnded || other.Script == context.Script)
                throw CreatePendingError(run?.SessionId);
            settled.Add(other.Key);
        }

        return settled;
    }

    private static ChangeBlockedException CreatePendingError(long? run) => new("change_pending", run is null
        ? "another change is being sent, so this one was not. Repeat that command first, to get its result."
        : $"the result of run {run} is still to come, so nothing was sent. Repeat that command to get it, or withdraw it with: "
            + $"{CliExecutable.Name} run cancel {run} --reason TEXT");

    internal (SessionView Run, CallRecord Record) Remember(SessionView run, CallRecord record)
    {
        record.Run = run.SessionId;
        record.WaitedAt = Now;
        record.IsAbandoned = false;
        context.Folder.Update(ledger =>
        {
            ledger.Calls.RemoveAll(other => other.Key == record.Key || (other.Fingerprint == record.Fingerprint && !other.IsChange));
            ledger.Calls.Add(record);
        });
        return (run, record);
    }
}

/// <summary>The wrapper accepts no change now. Nothing was sent.</summary>
internal sealed class ChangeBlockedException(string code, string detail) : CliFailureException($"{code}: {detail}");
