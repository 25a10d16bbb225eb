using System.Buffers.Binary;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Databases.Engines;

namespace Cavra.Actors.Cli.Wrap.Sql.Psql;

/// <summary>Counts the rows in the output of <c>COPY</c>, because the worker's driver does not pass on the server's count.</summary>
internal static class CopyRowCounter
{
    private const int BinarySignatureLength = 15;

    internal static long Count(Stream rows, SqlExport export)
    {
        if (export.IsBinary)
            return CountTuples(rows);
        var terms = new SqlTerms(export.Rest, SqlEngines.Default);
        var words = terms.Words.Select(word => word.Trim('\'')).ToList();
        var header = words.IndexOf("header");
        var hasHeader = header >= 0 && words.ElementAtOrDefault(header + 1) is not ("false" or "off" or "0");
        var quote = words.Contains("csv") ? FindCharacter(terms, "quote") ?? '"' : -1;
        return CountLines(rows, quote, FindCharacter(terms, "escape") ?? quote) - (hasHeader ? 1 : 0);
    }

    private static int? FindCharacter(SqlTerms terms, string option)
    {
        var values = terms.Words.Index().Where(word => word.Item == option)
            .Select(word => terms.Sources.Skip(word.Index + 1).FirstOrDefault(next => !next.Equals("as", StringComparison.OrdinalIgnoreCase)));
        return values.FirstOrDefault(value => value is [.., not '\'', '\''] or "''''") is { } literal ? literal[^2] : null;
    }

    private static long CountLines(Stream rows, int quote, int escape)
    {
        var count = 0L;
        var isQuoted = false;
        for (var next = rows.ReadByte(); next >= 0; next = rows.ReadByte())
        {
            if (next == quote)
                isQuoted = !isQuoted;
            else if (isQuoted && next == escape)
                rows.ReadByte();
            else if (!isQuoted && next == '\n')
                count++;
        }

        return count;
    }

    private static long CountTuples(Stream rows)
    {
        rows.Position = BinarySignatureLength;
        SkipField(rows);
        Span<byte> fields = stackalloc byte[sizeof(short)];
        for (var count = 0L; ; count++)
        {
            rows.ReadExactly(fields);
            var fieldCount = BinaryPrimitives.ReadInt16BigEndian(fields);
            if (fieldCount < 0)
                return count;
            for (var field = 0; field < fieldCount; field++)
                SkipField(rows);
        }
    }

    private static void SkipField(Stream rows)
    {
        Span<byte> length = stackalloc byte[sizeof(int)];
        rows.ReadExactly(length);
        rows.Seek(Math.Max(0, BinaryPrimitives.ReadInt32BigEndian(length)), SeekOrigin.Current);
    }
}
