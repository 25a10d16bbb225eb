using System.Buffers.Text;
using Cavra.Actors.Queries;

namespace Cavra.Actors.Storage.Rows;

/// <summary>
/// Encodes and decodes pagination cursors. A cursor is the sort key of the last item, in an opaque form that discourages clients from
/// constructing one.
/// </summary>
internal static class PageCursorCodec
{
    private const int MaxCursorLength = 512;

    internal static string EncodeCursor(params IEnumerable<object> key)
        => Base64Url.EncodeToString(Encoding.UTF8.GetBytes(string.Join('|', key.Select(k => Convert.ToString(k, CultureInfo.InvariantCulture)))));

    /// <summary>
    /// Creates a page from a query that read up to one row more than the limit. The extra row indicates that another page exists.
    /// </summary>
    /// <param name="toItem">Maps a row to a page item.</param>
    /// <param name="toCursor">Returns the cursor for a row.</param>
    internal static Page<T> CreatePage<TRow, T>(IReadOnlyList<TRow> rows, int limit, Func<TRow, T> toItem, Func<TRow, string> toCursor) =>
        new([.. rows.Take(limit).Select(toItem)], rows.Count > limit ? toCursor(rows[limit - 1]) : null);

    /// <summary>Decodes a cursor into its key parts. Returns null if the cursor is null.</summary>
    internal static string[]? DecodeCursor(string? cursor, int partCount)
    {
        if (cursor is null) return null;
        if (cursor.Length > MaxCursorLength || !Base64Url.IsValid(cursor)) throw new BadCursorException();
        var key = Encoding.UTF8.GetString(Base64Url.DecodeFromChars(cursor)).Split('|', partCount);
        return key.Length == partCount && key.All(p => p.Length > 0 && !p.Contains('\0', StringComparison.Ordinal))
            ? key
            : throw new BadCursorException();
    }

    internal static long ParseNumber(string part)
        => long.TryParse(part, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number) ? number : throw new BadCursorException();

    /// <summary>Decodes a cursor that consists of a single number. Returns null if the cursor is null.</summary>
    internal static long? DecodeNumberCursor(string? cursor) => DecodeCursor(cursor, 1) is [var part] ? ParseNumber(part) : null;
}
