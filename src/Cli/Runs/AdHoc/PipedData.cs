using System.Security.Cryptography;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Copying;
using Cavra.Actors.Client;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Runs.AdHoc;

/// <summary>Standard input, of which only the start is in memory.</summary>
/// <param name="Rest">The unread part, or null if the input has ended.</param>
internal sealed record PipedData(byte[] Start, Stream? Rest)
{
    private const int MaxBytes = Sessions.FileCopy.MaxBytes;

    internal static PipedData Empty { get; } = new([], null);

    internal bool IsEmpty => Start.Length == 0;

    /// <exception cref="CliFailureException">The input is too long for its reader.</exception>
    internal byte[] GetAll() => Rest is null ? Start : throw StdinRules.CreateNotDeliveredError($"the data is larger than {Start.Length / 1024} KiB");

    /// <summary>Stores the input on the server, and adds it to the request. Returns null if it is empty.</summary>
    internal async Task<PreparedUpload?> UploadAsync(ApiCommandContext call, CommandOfHandRequest request)
    {
        if (IsEmpty)
            return null;
        StdinRules.Check(request.Command, Start);
        var id = RandomNumberGenerator.GetHexString(Sessions.UploadedFile.IdLength, lowercase: true);
        var upload = new PreparedUpload(id, "standard input", request);
        try
        {
            var (size, sha256) = await new ChunkClient(call).SendAtMostAsync(id, Start, Rest ?? Stream.Null, MaxBytes, progress: null);
            if (size == MaxBytes && await Rest!.ReadAsync(new byte[1], call.CancellationToken) > 0)
                throw StdinRules.CreateNotDeliveredError("the data is larger than 1 GiB", "Compress or split it");
            request.Set("stdin", ApiValue.FromProperties([new("id", id), new("size", size), new("sha256", sha256)]));
            return upload with { Sha256 = sha256 };
        }
        catch (Exception error) when (error is IOException or CliFailureException or OperationCanceledException)
        {
            await upload.ReleaseAsync(call);
            if (error is IOException)
                throw StdinRules.CreateNotDeliveredError($"the stream cannot be read ({error.Message})");
            throw;
        }
    }
}
