using Cavra.Actors.Queries;
using Cavra.Actors.Storage.Inputs;
using Cavra.Actors.Storage.Sessions;

namespace Cavra.Actors.Storage.Copying;

/// <summary>The stores of the files that outlast a transfer. They open after the other stores, because their keys are in the database.</summary>
public sealed class StoredFiles(PostgresStorage storage, IChunkCipher cipher, TimeProvider time)
{
    public IInputFileStore Inputs { get; } = new InputFileStore(storage.Database, new(cipher), time);

    public IArtifactStore Artifacts { get; } = new ArtifactStore(storage.Database, new(cipher), time);

    /// <summary>Encrypts the files that earlier releases stored. Returns false if it stopped because the disk is nearly full.</summary>
    public Task<bool> TryEncryptOldFilesAsync(CancellationToken cancellationToken) =>
        new OldFileEncryptor(storage.Database, new(cipher), storage.Disk).TryEncryptAllAsync(cancellationToken);
}
