namespace Cavra.Actors.Credentials.Sealed;

/// <summary>An in-memory version of the sealed value table that servers share, with the same concurrency checks as the database.</summary>
internal sealed class MemoryRows : ISealedRowStore
{
    private string? _sealing;

    public List<SealedRow> Rows { get; } = [];

    /// <summary>A callback that runs once, just before a server sets the active key.</summary>
    public Func<Task>? BeforeUse { get; set; }

    /// <summary>The number of row replacements that succeed before a simulated crash.</summary>
    public int Replacements { get; set; } = int.MaxValue;

    public void Clear()
    {
        Rows.Clear();
        _sealing = null;
    }

    public Task<string?> GetActiveKeyIdAsync(CancellationToken cancellationToken) => Task.FromResult(_sealing);

    public async Task SetActiveKeyAsync(string? expectedKeyId, string keyId)
    {
        var first = BeforeUse;
        BeforeUse = null;
        if (first is not null) await first();
        if (_sealing == expectedKeyId) _sealing = keyId;
    }

    public Task<bool> TryAddAsync(SealedRow row)
    {
        var isNew = row.KeyId == _sealing && !Rows.Exists(r => r.Name == row.Name);
        if (isNew) Rows.Add(row);
        return Task.FromResult(isNew);
    }

    public Task<SealedRow?> FindByNameAsync(SealedValueName name, CancellationToken cancellationToken) =>
        Task.FromResult(Rows.Find(r => r.Name == name));

    public Task<IReadOnlyList<SealedRow>> ListByKindAsync(string kind, CancellationToken cancellationToken) =>
        Task.FromResult<IReadOnlyList<SealedRow>>(Rows.FindAll(r => r.Name.Kind == kind));

    public Task RemoveUpToVersionAsync(SealedValueName name)
    {
        Rows.RemoveAll(r => r.Name == name with { Version = r.Name.Version } && r.Name.Version <= name.Version);
        return Task.CompletedTask;
    }

    public Task<IReadOnlyList<SealedRow>> ListWithOtherKeysAsync(string keyId, SealedValueName? after, CancellationToken cancellationToken) =>
        Task.FromResult<IReadOnlyList<SealedRow>>([.. Rows
            .Where(r => r.KeyId != keyId && (after is null || string.CompareOrdinal(r.Name.Id, after.Id) > 0))
            .OrderBy(r => r.Name.Id, StringComparer.Ordinal)
            .Take(2)]);

    public Task<bool> TryReplaceAsync(SealedRow row, string previousKeyId)
    {
        if (Replacements-- == 0) throw new IOException("the host was killed");
        var at = Rows.FindIndex(r => r.Name == row.Name && r.KeyId == previousKeyId);
        if (at >= 0) Rows[at] = row;
        return Task.FromResult(at >= 0);
    }

    public Task<int> DeleteByKeyAsync(string keyId)
    {
        if (_sealing == keyId) _sealing = null;
        return Task.FromResult(Rows.RemoveAll(r => r.KeyId == keyId));
    }
}
