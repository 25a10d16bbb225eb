using System.Buffers;
using Cavra.Actors.ApiHost.Endpoints.Accounts;
using Cavra.Actors.ApiHost.Http.Identity;
using Cavra.Actors.Changes;
using Microsoft.AspNetCore.Authorization;

namespace Cavra.Actors.ApiHost.Endpoints.Changes;

/// <summary>
/// Writes one reader's events until its token ends. What happens while the reader is slow becomes one event. An event's id is a time: any host can go
/// on after it.
/// </summary>
internal sealed class ChangeStream(
    HttpContext context, TokenValidator tokens, IAuthorizationService authorization, EnvironmentScope scope, TimeProvider time)
{
    // Proxies close what is silent for a minute; roles and tokens are looked at again as often.
    private static readonly TimeSpan Beat = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    // A reader that takes nothing for so long is gone.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);
    private readonly ArrayBufferWriter<byte> _buffer = new(512);

    /// <summary>Writes events.</summary>
    /// <param name="expires">When the reader's token ends.</param>
    /// <param name="isReset">Whether the reader has to ask for everything again first.</param>
    public async Task Write(PendingChanges pending, DateTimeOffset expires, bool isReset, CancellationToken cancellationToken)
    {
        await Send(pending.Take(), isReset, cancellationToken);
        var checkedAt = time.GetUtcNow();
        while (true)
        {
            var left = checkedAt + Beat - time.GetUtcNow();
            if (expires - time.GetUtcNow() is var token && token < left) left = token;
            var isQuiet = left <= TimeSpan.Zero || !await IsSome(pending, left, cancellationToken);
            if (isQuiet)
            {
                var caller = await tokens.FindCallerAsync(TokenAuthenticationHandler.ReadBearerToken(context.Request), cancellationToken);
                if (caller is null || !(await authorization.AuthorizeAsync(caller.ToPrincipal(), AccessPolicies.Read)).Succeeded) return;
                checkedAt = time.GetUtcNow();
                await Send(":\n\n"u8.ToArray(), cancellationToken);
                continue;
            }

            await Send(pending.Take(), isReset: false, cancellationToken);
            await Task.Delay(Pause, time, cancellationToken);
        }
    }

    private async Task<bool> IsSome(PendingChanges pending, TimeSpan wait, CancellationToken cancellationToken)
    {
        try
        {
            await pending.Some.WaitAsync(wait, time, cancellationToken);
            return true;
        }
        catch (TimeoutException)
        {
            return false;
        }
    }

    private Task Send(ImmutableArray<Change> changes, bool isReset, CancellationToken cancellationToken)
    {
        // A change has no environment, so a limited account gets only the ids that its lists show too.
        var isLimited = scope.IsLimited(Caller.Of(context).Actor);
        _buffer.ResetWrittenCount();
        _buffer.Write(Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $"id: {time.GetUtcNow().ToUnixTimeMilliseconds()}\ndata: ")));
        using (var json = new Utf8JsonWriter(_buffer))
        {
            json.WriteStartObject();
            json.WriteBoolean("reset", isReset);
            json.WriteStartArray("changes");
            foreach (var change in changes)
            {
                json.WriteStartObject();
                json.WriteString("type", change.Type);
                if (change.Id is { } id && (!isLimited || change.Type is ChangeTypes.Run or "approval" or "runbook")) json.WriteString("id", id);
                json.WriteEndObject();
            }

            json.WriteEndArray();
            json.WriteEndObject();
        }

        _buffer.Write("\n\n"u8);
        return Send(_buffer.WrittenMemory, cancellationToken);
    }

    private async Task Send(ReadOnlyMemory<byte> text, CancellationToken cancellationToken)
    {
        using var patience = new CancellationTokenSource(Patience, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(patience.Token, cancellationToken);
        await context.Response.Body.WriteAsync(text, either.Token);
        await context.Response.Body.FlushAsync(either.Token);
    }
}
