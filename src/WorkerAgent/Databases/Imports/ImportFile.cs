using System.Runtime.CompilerServices;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Runbooks.Databases.Imports;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.WorkerAgent.Databases.Rows;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Hosts.Copying;

namespace Cavra.Actors.WorkerAgent.Databases.Imports;

/// <summary>Streams the upload of an import from the server. Its hash is checked before its end, and so before anything is committed.</summary>
/// <param name="change">The step that has the upload.</param>
internal sealed class ImportFile(StepExecution step, PlannedStep change, SqlImport import)
{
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
        Decoder? decoder = null;
        var remaining = upload.Size;
        while (await TryLoadAsync(chunks))
        {
            var isFirst = decoder is null;
            decoder ??= DetectEncoding(chunks.Current).GetDecoder();
            remaining -= chunks.Current.Length;
            var text = Decode(decoder, chunks.Current, isLast: remaining == 0);
            yield return isFirst && text.StartsWith('\uFEFF') ? text[1..] : text;
        }
    }

    private static async Task<bool> TryLoadAsync(IAsyncEnumerator<byte[]> chunks)
    {
        try
        {
            return await chunks.MoveNextAsync();
        }
        catch (OrchestratorClientException error)
        {
            throw new ImportException($"cannot load the file: {error.Message}");
        }
    }

    private static string Decode(Decoder decoder, byte[] chunk, bool isLast)
    {
        try
        {
            var characters = new char[decoder.GetCharCount(chunk, isLast)];
            return new(characters, 0, decoder.GetChars(chunk, characters, isLast));
        }
        catch (DecoderFallbackException)
        {
            throw new ImportException("the file is not UTF-8. Save it as UTF-8, or name its encoding, as in ENCODING 'WIN1252'");
        }
    }

    /// <summary>Excel and PowerShell save UTF-16 with a byte order mark.</summary>
    private Encoding DetectEncoding(byte[] start) => Encoding.Equals(StrictUtf8) && start is [0xFF, 0xFE, ..] or [0xFE, 0xFF, ..]
        ? new UnicodeEncoding(bigEndian: start[0] == 0xFE, byteOrderMark: false, throwOnInvalidBytes: true)
        : Encoding;
}
