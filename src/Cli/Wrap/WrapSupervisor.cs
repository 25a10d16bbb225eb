using System.ComponentModel;
using System.Diagnostics;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Copying;
using Cavra.Actors.Cli.Investigations;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Cli.Wrap.Calls;
using Cavra.Actors.Cli.Wrap.Processes;
using Cavra.Actors.Cli.Wrap.State;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Wrap;

/// <summary>Runs the wrapped program, prints its calls' notices, and withdraws the requests that it leaves behind.</summary>
internal sealed class WrapSupervisor(ApiCommandContext interruptible, WrapFolder folder, WrapSettings settings)
{
    internal const int NotFoundExitCode = 127;

    private const int MaxCheckedRuns = 1000;

    private static readonly TimeSpan NoticeInterval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan UpkeepInterval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan CleanupTimeout = TimeSpan.FromSeconds(30);

    internal AgentTokenLease? Lease { get; init; }

    /// <summary>Whether the wrapper made up its ticket. Left open, that would collect the user's later commands.</summary>
    internal bool OwnsTicket { get; init; }

    private CliContext Context => interruptible.Context;

    internal async Task<int> RunAsync(string program, string[] arguments, Dictionary<string, string?> variables)
    {
        // The program gets Ctrl-C from the terminal, and decides what it means.
        ShutdownSignalHandler.InterruptHandler = () => { };
        try
        {
            using var process = Start(program, arguments, variables);
            await using var forwarding = interruptible.CancellationToken.Register(() => NativeProcess.Terminate(process.Id));
            using var ended = new CancellationTokenSource();
            var loops = Task.WhenAll(
                RepeatAsync(NoticeInterval, PrintNoticesAsync, ended.Token), RepeatAsync(UpkeepInterval, KeepUpAsync, ended.Token));
            await process.WaitForExitAsync(CancellationToken.None);
            await ended.CancelAsync();
            await loops;
            await FinishAsync();
            return process.ExitCode;
        }
        finally
        {
            ShutdownSignalHandler.InterruptHandler = null;
            folder.Delete();
        }
    }

    private Process Start(string program, string[] arguments, Dictionary<string, string?> variables)
    {
        var start = new ProcessStartInfo(program, arguments) { UseShellExecute = false, WorkingDirectory = Context.CurrentDirectory };
        foreach (var (name, value) in variables)
        {
            if (value is null)
                start.Environment.Remove(name);
            else
                start.Environment[name] = value;
        }

        try
        {
            return NativeProcess.WithDefaultSigPipe(() => Process.Start(start)!);
        }
        catch (Win32Exception error)
        {
            throw new CliFailureException($"cannot start {program}: {new Win32Exception(error.NativeErrorCode).Message}.", NotFoundExitCode);
        }
    }

    private async Task RepeatAsync(TimeSpan interval, Func<ApiCommandContext, Task> work, CancellationToken ended)
    {
        while (!ended.IsCancellationRequested)
        {
            try
            {
                await Task.Delay(interval, Context.Time, ended);
                await work(interruptible with { CancellationToken = ended });
            }
            catch (Exception error) when (error is CliFailureException or IOException or JsonException or OperationCanceledException)
            {
                // The next round tries again. A message would disturb the program's screen, and its calls report an outage themselves.
            }
        }
    }

    private Task PrintNoticesAsync(ApiCommandContext call)
    {
        if (folder.Read().Notices.Count == 0)
            return Task.CompletedTask;
        var notices = folder.Update(ledger =>
        {
            var taken = ledger.Notices;
            ledger.Notices = [];
            return taken;
        });
        notices.ForEach(call.Printer.PrintStatus);
        return Task.CompletedTask;
    }

    private async Task KeepUpAsync(ApiCommandContext call)
    {
        await (Lease?.RenewIfDueAsync(call) ?? Task.CompletedTask);
        await new WrappedRuns(call, settings).WithdrawAbandonedAsync(folder);
        var ledger = folder.Read();
        foreach (var run in ledger.Downloads.Where(run => !ledger.Calls.Exists(other => other.Run == run)))
        {
            await DiscardDownloadAsync(call, run);
            folder.Update(current => current.Downloads.Remove(run));
        }
    }

    private static Task DiscardDownloadAsync(ApiCommandContext call, long run) =>
        new ChunkClient(call).DiscardAsync($"{call.Client.Executions[run].Path}/download");

    private async Task FinishAsync()
    {
        using var timeout = new CancellationTokenSource(CleanupTimeout, Context.Time);
        var call = interruptible with { CancellationToken = timeout.Token };
        var final = EndLedger();
        final.Notices.ForEach(call.Printer.PrintStatus);
        if (final.StoppedScripts.TryGetValue(CallAncestry.WholeProgram, out var cause))
            call.Printer.PrintStatus($"cavra: warning: {settings.Program} could make no more changes after {cause}");

        await Task.WhenAll(final.Downloads.Take(MaxCheckedRuns).Select(run => DiscardDownloadAsync(call, run)));

        // The program can write the ledger, but must not make the wrapper act on other tickets.
        foreach (var ticket in final.Tickets.Values.Intersect(CallLedger.ListPossibleTickets(settings.Ticket), StringComparer.Ordinal))
        {
            try
            {
                await FinishTicketAsync(call, ticket, final.ChangeCount > 0);
            }
            catch (Exception error) when (error is CliFailureException or OperationCanceledException)
            {
                call.Printer.PrintStatus($"cavra: warning: requests may still be waiting ({error.Message.Split('\n')[0]}). "
                    + $"Check with: {CliExecutable.Name} run list --ticket {ShellQuoting.Quote(ticket)}");
            }
        }
    }

    private CallLedger EndLedger()
    {
        try
        {
            return folder.Update(ledger =>
            {
                ledger.HasEnded = true;
                return ledger;
            });
        }
        catch (Exception error) when (error is IOException or JsonException)
        {
            // Something has removed the temporary files. The server still knows the requests.
            return new() { Tickets = CallLedger.ListPossibleTickets(settings.Ticket).ToDictionary(ticket => ticket, StringComparer.Ordinal) };
        }
    }

    private static async Task<bool> HasUndoAsync(ApiCommandContext call, string ticket, List<SessionView> runs)
    {
        long[] ended = [.. runs.Where(run => run.CompletedAt is not null).Select(run => run.SessionId).Take(MaxCheckedRuns)];
        if (ended.Length == 0)
            return false;
        try
        {
            var request = new UndoPreviewRequest { TicketId = ticket, SessionIds = ended };
            var offer = await call.Client.Executions.Undo.Preview.PostAsync(request, call.CancellationToken);
            return offer.Changes.Any(change => change.SelectionId.Length > 0);
        }
        catch (CliFailureException error) when (error.Details.Status is >= 400 and < 500)
        {
            // Changes that are too many or too varied for one undo can still be undone in parts.
            return error.Details.Status is 400 or 422;
        }
    }

    private async Task FinishTicketAsync(ApiCommandContext call, string ticket, bool hasChanges)
    {
        var runs = new WrappedRuns(call, settings);
        var isActive = false;
        foreach (var run in (await runs.ListAsync(ticket)).Where(run => run.CompletedAt is null))
        {
            var isWithdrawn = await runs.TryWithdrawAsync(run.SessionId, $"{settings.Program} has ended");
            isActive |= !isWithdrawn;
            call.Printer.PrintStatus(isWithdrawn
                ? $"cavra: withdrew run {run.SessionId}"
                : $"cavra: run {run.SessionId} has started, and was not withdrawn. To follow it: {CliExecutable.Name} run watch {run.SessionId}");
        }

        if (hasChanges && await HasUndoAsync(call, ticket, await runs.ListAsync(ticket, onlyChanges: true)))
            call.Printer.PrintStatus($"cavra: to undo the changes: {CliExecutable.Name} run undo --all {ShellQuoting.Quote(ticket)}");
        var isOwn = OwnsTicket || ticket != settings.Ticket;
        if (isOwn && !isActive && await InvestigationResolver.FindLatestForTicketAsync(call, ticket, openOnly: true) is { } open)
        {
            var outcome = new InvestigationOutcome { Outcome = $"{settings.Program} has ended" };
            await call.Client.Investigations[open.InvestigationId.ToText()].Close.PostAsync(outcome, call.CancellationToken);
        }
    }
}
