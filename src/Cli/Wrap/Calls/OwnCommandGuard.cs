using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Login;
using Cavra.Actors.Cli.Wrap.Processes;
using Cavra.Actors.Cli.Wrap.State;
using Cavra.Actors.Client;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Runbooks.Databases.Dumps;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Wrap.Calls;

/// <summary>Applies a wrapper's rules to <c>cavra do</c>, <c>sql</c> and <c>cp</c> inside it, to which the drop-ins' refusals refer.</summary>
internal sealed class OwnCommandGuard(WrapFolder folder, WrapSettings settings, string[] arguments)
{
    private static readonly TimeSpan ResultTimeout = TimeSpan.FromSeconds(10);

    private readonly CallAncestry _ancestry = new(settings);
    private (CallContext Context, CallRecord Record)? _latest;
    private bool _wasRefused;
    private bool _isDump;

    /// <summary>Identifies the command's standard input, which its text only names.</summary>
    internal string InputFingerprint { get; set; } = "";

    /// <summary>Returns null outside a running wrapper, and for any other command.</summary>
    internal static OwnCommandGuard? Find(string[] arguments)
    {
        if (arguments is not ["do" or "exec" or "sql" or "cp", ..] || Environment.GetEnvironmentVariable(WrapFolder.Variable) is not { Length: > 0 } root)
            return null;
        var folder = new WrapFolder(root);
        return folder.FindSettings() is { } settings ? new(folder, settings, arguments) : null;
    }

    /// <summary>Starts a run. Outside a wrapper, that only sends the request with a new idempotency key.</summary>
    internal static Task<SessionView> StartAsync(ApiCommandContext call, ApiRequest request, string? ticket, Func<string, Task<SessionView>> send) =>
        call.Context.Wrapper is { } guard && guard.AppliesTo(call, request)
            ? guard.StartGuardedAsync(call, request, ticket ?? "", send)
            : send(Guid.NewGuid().ToString("N"));

    internal async Task<int> RunAsync(CliContext console)
    {
        int exitCode;
        await using (console.Time.CreateTimer(_ => NoteWaiting(console), null, WrappedRuns.HeartbeatInterval, WrappedRuns.HeartbeatInterval))
            exitCode = await CliApplication.RunAsync(arguments, console with { Wrapper = this });
        try
        {
            if (_wasRefused)
                folder.Update(ledger => ledger.StoppedScripts.TryAdd(_ancestry.FindScript(), $"a call of cavra {arguments[0]} was refused"));
            if (_isDump && exitCode != ExitCodes.Ok)
                folder.Update(ledger => ledger.StoppedScripts.TryAdd(_ancestry.FindScript(), "a dump failed"));
            await FinishLatestAsync();
        }
        catch (Exception error) when (error is CliFailureException or IOException or OperationCanceledException)
        {
            // The call stays in the ledger, so a retry joins its run.
        }

        return exitCode;
    }

    // The CLI's own helper reads set this field.
    private bool AppliesTo(ApiCommandContext call, ApiRequest request) =>
        ServerUrlParser.Format(call.Api.Target.BaseUrl) == settings.Api && ReadFields(request).ReadOnly is null;

    private static CommandRequest ReadFields(ApiRequest request)
    {
        var fields = new CommandRequest();
        request.CopyTo(fields);
        return fields;
    }

    private async Task<SessionView> StartGuardedAsync(ApiCommandContext call, ApiRequest request, string ticket, Func<string, Task<SessionView>> send)
    {
        await FinishLatestAsync();
        var context = new CallContext(call.Context, call, folder, settings, _ancestry.FindScript());
        var fields = ReadFields(request);
        _isDump = fields.Database is not null && DumpCommand.IsDump(fields.Command ?? "");
        string[] identity = [call.Context.CurrentDirectory, fields.Command ?? "", InputFingerprint, .. arguments];
        var gate = new CallGate(context, WrappedCall.ComputeFingerprint(settings.Id, identity), ticket);
        _wasRefused = true;
        var (run, record) = await gate.TryJoinAsync() ?? await StartChangeOrReadAsync(gate, request, send);
        _wasRefused = false;
        if (record.IsChange && run.Steps.All(step => step.Effect.Action == "read"))
            (_, record) = gate.Remember(run, record with { IsChange = false });
        if (ticket == settings.Ticket)
            folder.Update(ledger => ledger.Tickets.TryAdd(run.Environment, ticket));
        _latest = (context, record);
        return run;
    }

    /// <summary>If no change is accepted now, the request can still run as a proven read.</summary>
    private static async Task<(SessionView Run, CallRecord Record)> StartChangeOrReadAsync(
        CallGate gate, ApiRequest request, Func<string, Task<SessionView>> send)
    {
        try
        {
            return await gate.StartChangeAsync(send);
        }
        catch (ChangeBlockedException blocked)
        {
            request.Set("read_only", true);
            try
            {
                return await gate.StartReadAsync(send);
            }
            catch (CliFailureException error) when (error.Code == ApiError.NotReadOnly || error.Details.Errors.ContainsKey("read_only"))
            {
                throw new CliFailureException(blocked.Message);
            }
        }
    }

    private void NoteWaiting(CliContext console)
    {
        try
        {
            if (_latest is { } latest)
                folder.Update(ledger => ledger.NoteWaiting(latest.Record.Key, console.Time.GetUtcNow()));
        }
        catch (IOException)
        {
            // The wrapper has ended.
        }
    }

    /// <summary>Removes the latest run from the ledger if its result has been delivered.</summary>
    private async Task FinishLatestAsync()
    {
        if (_latest is not var (context, record) || context.Console.CancellationToken.IsCancellationRequested)
            return;
        using var timeout = new CancellationTokenSource(ResultTimeout, context.Console.Time);

        // The command has closed its own connection.
        using var client = new ApiClient(context.Api.Api.Target);
        var run = await client.Client.Executions[record.Run!.Value].GetAsync(timeout.Token);
        var isUnknown = record.IsChange && WrappedRuns.HasUnknownOutcome(run);
        folder.Update(ledger =>
        {
            if (isUnknown || run.State is "paused" or "cancelled")
                ledger.StoppedScripts.TryAdd(context.Script, $"run {run.SessionId} had no result");
            if (isUnknown || run.CompletedAt is null)
                return;
            if (_ancestry.IsOrphaned())
                ledger.Settle(record.Key);
            else
                ledger.Forget(record.Key);
        });
        _latest = null;
    }
}
