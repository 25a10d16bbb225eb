namespace Cavra.Actors.Notifications.Replies;

/// <summary>Where a record's own id is found by something else, such as an incident's number.</summary>
/// <param name="Url">The search.</param>
/// <param name="Path">The id's place in the answer: names and indexes between slashes.</param>
/// <param name="About">What is looked for, for an error.</param>
public sealed record RecordSearch(Uri Url, string Path, string About)
{
    /// <summary>Stands in the request's address for the id that is found.</summary>
    public const string Place = "~found~";
}

/// <summary>Where an attempt sees that the one before it arrived, although its answer was lost.</summary>
/// <param name="Url">An address whose answer holds what was written last.</param>
/// <param name="Mark">A text that only this request writes.</param>
public sealed record WrittenMark(Uri Url, string Mark);

/// <summary>Reads answers of systems that have no other way to write something once.</summary>
internal static class RecordReader
{
    private const int LargestAnswer = 1 << 20;

    /// <summary>The id; null when there is no such record.</summary>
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

    /// <summary>Whether the answer holds a mark. One that is too large is taken for one that does not.</summary>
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

    /// <summary>The whole answer, which has a bound.</summary>
    public static async Task<byte[]> Read(HttpResponseMessage answer, CancellationToken cancellationToken)
    {
        await answer.Content.LoadIntoBufferAsync(LargestAnswer, cancellationToken);
        return await answer.Content.ReadAsByteArrayAsync(cancellationToken);
    }
}
