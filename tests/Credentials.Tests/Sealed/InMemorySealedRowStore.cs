namespace Cavra.Actors.Credentials.Sealed;

/// <summary>An in-memory version of the sealed value table that servers share, with the same concurrency checks as the database.</summary>
internal sealed class InMemorySealedRowStore : ISealedRowStore
{
    private string? _activeKeyId;

    public List<SealedRow> Rows { get; } = [];

    /// <summary>A callback that runs once, just before a server sets the active key.</summary>
    public Func<Task>? BeforeSetActiveKey { get; set; }

    /// <summary>The number of row replacements that succeed before a simulated crash.</summary>
    public int ReplacementsUntilCrash { get; set; } = int.MaxValue;

    public void Clear()
    {
        Rows.Clear();
        _activeKeyId = null;
    }

    public Task<string?> GetActiveKeyIdAsync(CancellationToken cancellationToken) => Task.FromResult(_activeKeyId);

    public async Task SetActiveKeyAsync(string? expectedKeyId, string keyId)
    {
        var callback = BeforeSetActiveKey;
        BeforeSetActiveKey = null;
        if (callback is not null) await callback();
        if (_activeKeyId == expectedKeyId) _activeKeyId = keyId;
    }

    public Task<bool> TryAddAsync(SealedRow row)
    {
        var isNew = row.KeyId == _activeKeyId && !Rows.Exists(r => r.Name == row.Name);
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
        if (ReplacementsUntilCrash-- == 0) throw new IOException("the host was killed");
        var index = Rows.FindIndex(r => r.Name == row.Name && r.KeyId == previousKeyId);
        if (index >= 0) Rows[index] = row;
        return Task.FromResult(index >= 0);
    }

    public Task<int> DeleteByKeyAsync(string keyId)
    {
        if (_activeKeyId == keyId) _activeKeyId = null;
        return Task.FromResult(Rows.RemoveAll(r => r.KeyId == keyId));
    }
}
