using System.Runtime.CompilerServices;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Databases.Imports;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Cavra.Actors.WorkerAgent.Databases.Rows;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Hosts.Copying;

namespace Cavra.Actors.WorkerAgent.Databases.Imports;

/// <summary>Streams the upload of an import from the server. Its hash is checked before its end, and so before anything is committed.</summary>
/// <param name="change">The step that has the upload.</param>
internal sealed class ImportFile(StepExecution step, PlannedStep change, SqlImport import)
{
    private const int PartLength = 32 * 1024;

    private static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    internal SqlImport Import => import;

    /// <summary>The encoding that the options name. For one that only the server knows, Latin-1 passes the bytes on unchanged.</summary>
    internal Encoding Encoding { get; } = import.Format.EncodingName switch
    {
        "utf8" => StrictUtf8,
        "win1252" => CodePagesEncodingProvider.Instance.GetEncoding(1252)!,
        _ => Encoding.Latin1,
    };

    /// <summary>Returns the file of the step, or of the step that it previews.</summary>
    internal static ImportFile ForStep(StepExecution step, SqlImport import) => new(step, UnsavedRowRunner.FindChange(step), import);

    /// <summary>Reads the whole file, and returns the line that tells approvers its rows. Returns an empty text for a step without one.</summary>
    /// <exception cref="ImportException">The file cannot be imported.</exception>
    internal static async Task<string> DescribeAsync(StepExecution step, PlannedStep change, CancellationToken cancellationToken)
    {
        if (change.Copy is not { IsImport: true, Upload: { } upload })
            return "";

        var import = SqlScript.Parse(change.Command, change.Database!.GetEngine(), out _).Single(each => each.Import is not null).Import!;
        var parser = new ImportParser(import);
        await foreach (var text in new ImportFile(step, change, import).ReadAsync(cancellationToken))
            parser.Add(text);
        parser.Complete();
        return $"{upload.Name} has {RowChangeReporter.FormatCount(parser.RowCount)} for {import.Table}.\n";
    }

    /// <summary>Yields the text in parts, without a byte order mark.</summary>
    /// <exception cref="ImportException">The file is unavailable, or is not in its encoding.</exception>
    internal async IAsyncEnumerable<string> ReadAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var upload = change.Copy?.Upload ?? throw new ImportException("the step has no file to import");
        await using var chunks = UploadReader.ReadChunksAsync(step.CopyChunks!.ForStep(change.Number), upload, cancellationToken)
            .GetAsyncEnumerator(cancellationToken);
        await using var file = new ImportStream(chunks);
        using var reader = Encoding.Equals(StrictUtf8)
            ? TextFileDecoder.OpenReader(file)
            : new StreamReader(file, Encoding, detectEncodingFromByteOrderMarks: false);
        var buffer = new char[PartLength + 1];
        while (await ReadPartAsync(reader, buffer, cancellationToken) is { Length: > 0 } text)
            yield return text;
    }

    /// <summary>Returns an empty text at the end of the file.</summary>
    private static async Task<string> ReadPartAsync(StreamReader reader, char[] buffer, CancellationToken cancellationToken)
    {
        try
        {
            var length = await reader.ReadBlockAsync(buffer.AsMemory(0, PartLength), cancellationToken);

            // Unlike a block, this read reports an incomplete character at the end of the file.
            if (length == 0)
                return await reader.ReadToEndAsync(cancellationToken);

            // Each part is encoded again on its own, so it must not end within a surrogate pair.
            if (char.IsHighSurrogate(buffer[length - 1]))
                length += await reader.ReadBlockAsync(buffer.AsMemory(length, 1), cancellationToken);
            return new(buffer, 0, length);
        }
        catch (DecoderFallbackException)
        {
            throw new ImportException("the file is not UTF-8. Save it as UTF-8, or name its encoding, as in ENCODING 'WIN1252'");
        }
    }
}
