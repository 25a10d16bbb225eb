using Cavra.Actors.Cli.Wrap.State;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Wrap.Calls;

/// <summary>Gives a drop-in's call its run. The call counts as a change unless the server accepts it as a proven read.</summary>
internal sealed class CallSubmitter(CallContext context, WrappedCall call)
{
    private const string Preferences = $"{CommandStreamNames.Preference}, {CommandStreamNames.AttendedPreference}";

    private readonly CallGate _gate = new(context, call.Fingerprint, call.Ticket);

    internal async Task<(SessionView Run, CallRecord Record)> StartOrJoinAsync()
    {
        if (await _gate.TryJoinAsync() is { } joined)
            return joined;

        // Nothing is uploaded for a change that would be refused.
        if (call.Effect == CallEffect.Change)
            await _gate.CheckOtherChangesAsync();
        var request = await call.PrepareAsync();
        if (call.Effect != CallEffect.Change && await TryStartReadAsync(request) is { } read)
            return read;
        var change = CreateBody(request, " More changes may follow.");
        call.CompleteChange?.Invoke(change);
        return await _gate.StartChangeAsync(key => SendAsync(change, key));
    }

    private async Task<(SessionView, CallRecord)?> TryStartReadAsync(CommandOfHandRequest request)
    {
        var body = CreateBody(request, "");
        body.ReadOnly = call.Effect == CallEffect.Unknown ? true : null;
        try
        {
            return await _gate.StartReadAsync(key => SendAsync(body, key));
        }
        catch (CliFailureException error) when (error.Code == ApiError.NotReadOnly)
        {
            return null;
        }
    }

    private CommandRequest CreateBody(CommandOfHandRequest request, string note)
    {
        var reason = context.Settings.Reason is { } given ? given.TrimEnd('.') + ". " : "";
        var body = new CommandRequest { TicketId = call.Ticket };
        request.CopyTo(body);
        body.Reason = $"{reason}Sent by {context.Settings.Program} through cavra wrap.{note}";
        body.Wrapped = true;
        return body;
    }

    private Task<SessionView> SendAsync(CommandRequest body, string key) => context.Api.Api.SendAsync<SessionView>(
        new(HttpMethod.Post, context.Api.Client.Commands.Path) { Body = body.ToContent(), IdempotencyKey = key, Prefer = Preferences },
        context.Api.CancellationToken);
}
