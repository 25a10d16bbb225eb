namespace Cavra.Actors.Notifications.Replies;

/// <summary>A query that finds a record's internal ID from another identifier, such as an incident number.</summary>
/// <param name="Url">The search URL.</param>
/// <param name="Path">The location of the ID in the response, as property names and array indexes separated by slashes.</param>
/// <param name="About">A description of the record, for error messages.</param>
public sealed record RecordSearch(Uri Url, string Path, string About)
{
    /// <summary>The placeholder in a request URL that is replaced with the record ID.</summary>
    public const string Place = "~found~";
}

/// <summary>Lets a retry detect that the previous attempt succeeded even though its response was lost.</summary>
/// <param name="Url">A URL that returns the most recently written content.</param>
/// <param name="Mark">Text that only this request writes.</param>
public sealed record WrittenMark(Uri Url, string Mark);

/// <summary>Reads responses from ticket systems that do not support idempotent writes.</summary>
internal static class RecordReader
{
    private const int LargestAnswer = 1 << 20;

    /// <summary>Returns the record ID at a path in the response, or null if there is no such record.</summary>
    public static async Task<string?> Find(HttpResponseMessage answer, string path, CancellationToken cancellationToken)
    {
        using var document = JsonDocument.Parse(await Read(answer, cancellationToken));
        var at = document.RootElement;
        foreach (var name in path.Split('/', StringSplitOptions.RemoveEmptyEntries))
        {
            if (at.ValueKind == JsonValueKind.Array)
            {
                var index = int.Parse(name, System.Globalization.CultureInfo.InvariantCulture);
                if (index >= at.GetArrayLength()) return null;
                at = at[index];
            }
            else if (at.ValueKind != JsonValueKind.Object || !at.TryGetProperty(name, out at))
            {
                return null;
            }
        }

        return at.ValueKind == JsonValueKind.String && ReplyText.IsId(at.GetString()) ? at.GetString() : null;
    }

    /// <summary>Returns whether the response contains the marker. Returns false if the response is too large.</summary>
    public static async Task<bool> Holds(HttpResponseMessage answer, string mark, CancellationToken cancellationToken)
    {
        try
        {
            return Encoding.UTF8.GetString(await Read(answer, cancellationToken)).Contains(mark, StringComparison.Ordinal);
        }
        catch (HttpRequestException e) when (e.HttpRequestError == HttpRequestError.ConfigurationLimitExceeded)
        {
            return false;
        }
    }

    /// <summary>Reads the entire response body, up to the size limit.</summary>
    public static async Task<byte[]> Read(HttpResponseMessage answer, CancellationToken cancellationToken)
    {
        await answer.Content.LoadIntoBufferAsync(LargestAnswer, cancellationToken);
        return await answer.Content.ReadAsByteArrayAsync(cancellationToken);
    }
}
