namespace Cavra.Actors.Notifications.Replies;

/// <summary>A query that finds a record's internal ID from another identifier, such as an incident number.</summary>
/// <param name="Url">The search URL.</param>
/// <param name="IdPath">The location of the ID in the response, as property names and array indexes separated by slashes.</param>
/// <param name="Description">A description of the record, for error messages.</param>
public sealed record RecordIdSearch(Uri Url, string IdPath, string Description)
{
    /// <summary>The placeholder in a request URL that is replaced with the record ID.</summary>
    public const string IdPlaceholder = "~found~";
}

/// <summary>Lets a retry detect that the previous attempt succeeded even though its response was lost.</summary>
/// <param name="Url">A URL that returns the most recently written content.</param>
/// <param name="Marker">Text that only this request writes.</param>
public sealed record DuplicateWriteCheck(Uri Url, string Marker);

/// <summary>Reads responses from ticket systems that do not support idempotent writes.</summary>
internal static class RecordResponseReader
{
    private const int MaxResponseBytes = 1 << 20;

    /// <summary>Returns the record ID at a path in the response, or null if there is no such record.</summary>
    public static async Task<string?> FindRecordIdAsync(HttpResponseMessage response, string path, CancellationToken cancellationToken)
    {
        using var document = JsonDocument.Parse(await ReadBodyAsync(response, cancellationToken));
        var current = document.RootElement;
        foreach (var name in path.Split('/', StringSplitOptions.RemoveEmptyEntries))
        {
            if (current.ValueKind == JsonValueKind.Array)
            {
                var index = int.Parse(name, System.Globalization.CultureInfo.InvariantCulture);
                if (index >= current.GetArrayLength()) return null;
                current = current[index];
            }
            else if (current.ValueKind != JsonValueKind.Object || !current.TryGetProperty(name, out current))
            {
                return null;
            }
        }

        return current.ValueKind == JsonValueKind.String && TicketReplyFormatter.IsUrlSafeId(current.GetString()) ? current.GetString() : null;
    }

    /// <summary>Returns whether the response contains the marker. Returns false if the response is too large.</summary>
    public static async Task<bool> ContainsMarkerAsync(HttpResponseMessage response, string marker, CancellationToken cancellationToken)
    {
        try
        {
            return Encoding.UTF8.GetString(await ReadBodyAsync(response, cancellationToken)).Contains(marker, StringComparison.Ordinal);
        }
        catch (HttpRequestException e) when (e.HttpRequestError == HttpRequestError.ConfigurationLimitExceeded)
        {
            return false;
        }
    }

    /// <summary>Reads the entire response body, up to the size limit.</summary>
    public static async Task<byte[]> ReadBodyAsync(HttpResponseMessage response, CancellationToken cancellationToken)
    {
        await response.Content.LoadIntoBufferAsync(MaxResponseBytes, cancellationToken);
        return await response.Content.ReadAsByteArrayAsync(cancellationToken);
    }
}
