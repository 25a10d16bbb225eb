using System.Net.ServerSentEvents;
using System.Runtime.CompilerServices;

namespace Cavra.Actors.Client.Resources;

/// <summary>Tells which objects have changed, so that a client can reload them.</summary>
public sealed class ChangeNotification(JsonElement json) : ApiModel(json)
{
    /// <summary>Whether changes may have been missed, so that everything must be reloaded. This is true of the first notification.</summary>
    public bool Reset => ReadBoolean(GetMember("reset"u8)) ?? false;

    /// <summary>The type and ID of each changed object. An empty ID stands for several objects of that type.</summary>
    public IReadOnlyList<(string Type, string Id)> Changes =>
        field ??= [.. ReadList(GetMember("changes"u8), ApiValue.Create).Select(change => (change["type"].Text, change["id"].Text))];
}

public sealed partial class EventsResource
{
    /// <summary>Returns the tenant's change notifications until it is canceled. After a disconnect, it resumes from the last one.</summary>
    /// <exception cref="ApiProblemException">The server rejected the request, for example because the token has expired.</exception>
    /// <exception cref="EventStreamException">The server was unreachable for about five minutes.</exception>
    public async IAsyncEnumerable<ChangeNotification> WatchAsync([EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        var options = new ApiOptions();
        for (var failedAttempts = 1; failedAttempts <= ReconnectPolicy.MaxAttempts; failedAttempts++)
        {
            var items = ReadConnectionAsync(options, cancellationToken).GetAsyncEnumerator(cancellationToken);
            await using (items.ConfigureAwait(false))
            {
                while (await TryMoveNextAsync(items, cancellationToken).ConfigureAwait(false))
                {
                    failedAttempts = 1;
                    if (items.Current.EventId is { } id) options.SetField("last_event_id", id);
                    yield return new ChangeNotification(JsonElement.Parse(items.Current.Data));
                }
            }

            await Transport.DelayAsync(ReconnectPolicy.GetDelay(failedAttempts), cancellationToken).ConfigureAwait(false);
        }

        throw new EventStreamException(EventStreamFailure.Unreachable, 0, "");
    }

    private static async Task<bool> TryMoveNextAsync(IAsyncEnumerator<SseItem<string>> items, CancellationToken cancellationToken)
    {
        try
        {
            return await items.MoveNextAsync().ConfigureAwait(false);
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested
            && e is HttpRequestException or IOException or OperationCanceledException or CavraException { IsOutcomeUnknown: true })
        {
            return false;
        }
    }

    private async IAsyncEnumerable<SseItem<string>> ReadConnectionAsync(
        ApiOptions options, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var response = await Transport.OpenAsync(AddQuery(options), offset: 0, cancellationToken).ConfigureAwait(false);
        var body = await response.Content.ReadAsStreamAsync(cancellationToken).ConfigureAwait(false);
        await foreach (var item in SseParser.Create(body).EnumerateAsync(cancellationToken).ConfigureAwait(false)) yield return item;
    }
}
