using System.Buffers;
using System.Buffers.Text;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Execution.Folders;

namespace Cavra.Actors.WorkerAgent.Execution;

/// <summary>An input file supplied to a step.</summary>
/// <param name="Input">The approved file.</param>
/// <param name="SourcePath">The file's path on this worker.</param>
internal sealed record StepInputFile(InputFile Input, string SourcePath)
{
    // A multiple of three, so that only the last Base64 line is padded.
    private const int LineBytes = 48 * 1024;

    /// <summary>The cache entry that holds the file. Null unless the file is the archive of the step's folder.</summary>
    internal CachedStepFolder? Cached { get; init; }

    /// <summary>Writes POSIX shell commands that recreate the file on a remote host, in the folder named by <c>$cavra_files</c>.</summary>
    internal async Task WriteTransferScriptAsync(Stream script)
    {
        var path = Input.Path[(InputFile.Folder.Length + 1)..];
        await script.WriteAsync(
            Encoding.ASCII.GetBytes($"mkdir -p \"$cavra_files/{Input.Input}\" && base64 -d >\"$cavra_files/{path}\" <<'.' || cavra_lack\n")
        );
        var (buffer, line) = (new byte[LineBytes], new byte[Base64.GetMaxEncodedToUtf8Length(LineBytes) + 1]);
        await using var file = new FileStream(SourcePath, FileMode.Open, FileAccess.Read, FileShare.Read);
        while (await file.ReadAtLeastAsync(buffer, LineBytes, throwOnEndOfStream: false) is > 0 and var length)
        {
            if (Base64.EncodeToUtf8(buffer.AsSpan(0, length), line, out _, out var written) != OperationStatus.Done)
                throw new InvalidOperationException("internal error: could not encode the step's input file as base64");
            line[written] = (byte)'\n';
            await script.WriteAsync(line.AsMemory(0, written + 1));
        }

        await script.WriteAsync(".\n"u8.ToArray());
    }
}
