using System.Buffers.Text;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Validation;
using Cavra.Actors.Queries;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Http;

/// <summary>Helpers for paged list responses, which have the form <c>{items, next_cursor}</c> with an opaque cursor.</summary>
internal static class PaginationHelper
{
    private static readonly Refusal InvalidCursor = FieldErrors.Refuse("cursor", "is not a valid cursor for this list");

    /// <summary>Returns the page, or a refusal if <paramref name="readPage"/> rejects the cursor.</summary>
    public static async Task<ApiResult<Page<T>>> ReadPageAsync<T>(Func<Task<Page<T>>> readPage)
    {
        try
        {
            return await readPage();
        }
        catch (Exception e) when (e is BadCursorException or FormatException)
        {
            return InvalidCursor;
        }
    }

    /// <summary>Returns one page of an in-memory collection, or a refusal if the cursor is invalid.</summary>
    public static ApiResult<Page<T>> ToPage<T>(IEnumerable<T> items, Func<T, string> keySelector, PageQuery query, IComparer<string>? order = null) =>
        Base64Url.IsValid(query.Cursor.AsSpan()) ? CreatePage(items, keySelector, query.Limit, query.Cursor, order) : InvalidCursor;

    /// <summary>Returns the last key of the previous page, or null for the first page.</summary>
    /// <exception cref="FormatException">The cursor is not valid.</exception>
    public static string? DecodeCursor(string? cursor) => cursor is null ? null : Encoding.UTF8.GetString(Base64Url.DecodeFromChars(cursor));

    /// <summary>Returns one page of an in-memory collection, ordered by key. The next cursor encodes the last key on the page.</summary>
    /// <param name="order">The order of the keys (default: ordinal).</param>
    public static Page<T> CreatePage<T>(IEnumerable<T> items, Func<T, string> keySelector, int limit, string? cursor, IComparer<string>? order = null)
    {
        order ??= StringComparer.Ordinal;
        var lastKey = DecodeCursor(cursor);
        var remaining = items.Where(i => lastKey is null || order.Compare(keySelector(i), lastKey) > 0)
            .OrderBy(keySelector, order)
            .Take(limit + 1)
            .ToImmutableArray();
        return remaining.Length <= limit
            ? new Page<T>(remaining, null)
            : new Page<T>(remaining[..limit], Base64Url.EncodeToString(Encoding.UTF8.GetBytes(keySelector(remaining[limit - 1]))));
    }
}
