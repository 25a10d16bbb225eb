using System.Buffers.Text;
using Cavra.Actors.Queries;

namespace Cavra.Actors.ApiHost.Http;

/// <summary>Lists: <c>{items, next_cursor}</c> with an opaque cursor.</summary>
internal static class Paging
{
    /// <summary>Answers a page of a reader, which throws <see cref="BadCursorException"/> for a cursor that is not its own.</summary>
    public static async Task Answer<T>(HttpContext context, Func<Task<Page<T>>> read)
    {
        Page<T> page;
        try
        {
            page = await read();
        }
        catch (Exception e) when (e is BadCursorException or FormatException)
        {
            await ProblemAnswer.Invalid(context, "cursor", "is not a valid cursor for this list");
            return;
        }

        await Http.Answer.Json(context, StatusCodes.Status200OK, page);
    }

    /// <summary>Answers a page of what is in memory, by the request's limit and cursor.</summary>
    public static async Task Answer<T>(HttpContext context, IEnumerable<T> all, Func<T, string> key)
    {
        var query = new Query(context);
        var (limit, cursor) = (query.Limit, query.Cursor);
        if (await query.IsGood()) await Answer(context, () => Task.FromResult(Cut(all, key, limit, cursor)));
    }

    /// <summary>The last key that the page before gave; null for the first page.</summary>
    /// <exception cref="FormatException">It is no cursor.</exception>
    public static string? After(string? cursor) => cursor is null ? null : Encoding.UTF8.GetString(Base64Url.DecodeFromChars(cursor));

    /// <summary>Cuts a page out of what is in memory, in order of a key; the cursor is the last key given.</summary>
    public static Page<T> Cut<T>(IEnumerable<T> all, Func<T, string> key, int limit, string? cursor)
    {
        var after = After(cursor);
        var rest = all.OrderBy(key, StringComparer.Ordinal)
            .SkipWhile(i => after is not null && string.CompareOrdinal(key(i), after) <= 0)
            .Take(limit + 1)
            .ToImmutableArray();
        return rest.Length <= limit
            ? new Page<T>(rest, null)
            : new Page<T>(rest[..limit], Base64Url.EncodeToString(Encoding.UTF8.GetBytes(key(rest[limit - 1]))));
    }
}
