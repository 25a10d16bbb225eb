namespace Cavra.Actors.Credentials.Sealed;

/// <summary>A sealed value as the database has it.</summary>
/// <param name="Name">What it is bound to.</param>
/// <param name="KeyId">The key that opens it.</param>
/// <param name="Content">Nonce, tag and cipher text.</param>
public sealed record SealedRow(SealedName Name, string KeyId, byte[] Content)
{
    /// <summary>Names it and its key.</summary>
    public override string ToString() => $"{Name} under {KeyId}";
}

/// <summary>Where all hosts of an installation keep sealed values. It never sees one open, nor a key.</summary>
public interface ISealedRows
{
    /// <summary>Id of the key under which new values are sealed; null when there is none yet.</summary>
    Task<string?> SealingKey(CancellationToken cancellationToken);

    /// <summary>Names the key that seals from now on, unless another than <paramref name="before"/> does already.</summary>
    Task UseKey(string? before, string keyId);

    /// <summary>Adds a row. False when there is one of that name, or its key does not seal any more.</summary>
    Task<bool> Add(SealedRow row);

    /// <summary>One row; null when there is none.</summary>
    Task<SealedRow?> Find(SealedName name, CancellationToken cancellationToken);

    /// <summary>All rows of a kind, of every tenant, the lowest version first.</summary>
    Task<IReadOnlyList<SealedRow>> All(string kind, CancellationToken cancellationToken);

    /// <summary>Removes a name's versions up to this one.</summary>
    Task Remove(SealedName name);

    /// <summary>Some of the rows that another key than this one opens, in the order of their names, after the one given.</summary>
    Task<IReadOnlyList<SealedRow>> Others(string keyId, SealedName? after, CancellationToken cancellationToken);

    /// <summary>Puts a row that was sealed anew in its place. False when the one before is not there any more.</summary>
    Task<bool> Replace(SealedRow row, string before);

    /// <summary>Removes everything that was sealed under a key, and the key's own name.</summary>
    /// <returns>How many rows there were.</returns>
    Task<int> Forget(string keyId);
}
