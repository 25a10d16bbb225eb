using System.Buffers.Text;
using Cavra.Actors.Queries;

namespace Cavra.Actors.Storage.Rows;

/// <summary>
/// Encodes and decodes pagination cursors. A cursor is the sort key of the last item, in an opaque form that discourages clients from
/// constructing one.
/// </summary>
internal static class Cursors
{
    private const int LongestText = 512;

    internal static string Of(params IEnumerable<object> key)
        => Base64Url.EncodeToString(Encoding.UTF8.GetBytes(string.Join('|', key.Select(k => Convert.ToString(k, CultureInfo.InvariantCulture)))));

    /// <summary>
    /// Creates a page from a query that read up to one row more than the limit. The extra row indicates that another page exists.
    /// </summary>
    /// <param name="item">Maps a row to a page item.</param>
    /// <param name="cursor">Returns the cursor for a row.</param>
    internal static Page<T> Page<TRow, T>(IReadOnlyList<TRow> rows, int limit, Func<TRow, T> item, Func<TRow, string> cursor) =>
        new([.. rows.Take(limit).Select(item)], rows.Count > limit ? cursor(rows[limit - 1]) : null);

    /// <summary>Decodes a cursor into its key parts. Returns null if the cursor is null.</summary>
    internal static string[]? Read(string? cursor, int parts)
    {
        if (cursor is null) return null;
        if (cursor.Length > LongestText || !Base64Url.IsValid(cursor)) throw new BadCursorException();
        var key = Encoding.UTF8.GetString(Base64Url.DecodeFromChars(cursor)).Split('|', parts);
        return key.Length == parts && key.All(p => p.Length > 0 && !p.Contains('\0', StringComparison.Ordinal))
            ? key
            : throw new BadCursorException();
    }

    internal static long Number(string part)
        => long.TryParse(part, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number) ? number : throw new BadCursorException();

    /// <summary>Decodes a cursor that consists of a single number. Returns null if the cursor is null.</summary>
    internal static long? Single(string? cursor) => Read(cursor, 1) is [var part] ? Number(part) : null;
}
