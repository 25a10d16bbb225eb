using System.Buffers.Text;
using Cavra.Actors.Queries;

namespace Cavra.Actors.ApiHost.Http;

/// <summary>Helpers for paged list responses, which have the form <c>{items, next_cursor}</c> with an opaque cursor.</summary>
internal static class Paging
{
    /// <summary>
    /// Writes the page that <paramref name="read"/> returns, or a 400 response if it rejects the cursor with
    /// <see cref="BadCursorException"/>.
    /// </summary>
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

    /// <summary>Writes one page of an in-memory collection, using the request's <c>limit</c> and <c>cursor</c> parameters.</summary>
    public static async Task Answer<T>(HttpContext context, IEnumerable<T> all, Func<T, string> key)
    {
        var query = new Query(context);
        var (limit, cursor) = (query.Limit, query.Cursor);
        if (await query.IsGood()) await Answer(context, () => Task.FromResult(Cut(all, key, limit, cursor)));
    }

    /// <summary>Returns the last key of the previous page, or null for the first page.</summary>
    /// <exception cref="FormatException">The cursor is not valid.</exception>
    public static string? After(string? cursor) => cursor is null ? null : Encoding.UTF8.GetString(Base64Url.DecodeFromChars(cursor));

    /// <summary>Returns one page of an in-memory collection, ordered by key. The next cursor encodes the last key on the page.</summary>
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
