using Cavra.Actors.Queries;
using Cavra.Actors.Storage.Connections;
using Npgsql;

namespace Cavra.Actors.Storage.Copying;

/// <summary>Encrypts the files of earlier releases one row at a time. Each stays readable, and several servers can do this concurrently.</summary>
internal sealed class OldFileEncryptor(DatabaseExecutor database, StoredFileCipher cipher, IDatabaseDisk disk)
{
    private const long BytesPerDiskCheck = 64 << 20;

    // Old rows keep their space until a vacuum, and new uploads need some too.
    private const long MinFreeBytes = 1L << 30;

    private const string SelectInputSql = """
        SELECT content, tenant_id, sha256 FROM input_files WHERE header IS NULL AND parts IS NULL ORDER BY tenant_id, sha256 LIMIT 1
        """;

    private const string UpdateInputSql = "UPDATE input_files SET header = $1, content = $2 WHERE tenant_id = $3 AND sha256 = $4 AND header IS NULL";

    private const string SelectPieceSql = """
        SELECT p.content, f.tenant_id, sha256, session_id, p.at FROM kept_file_pieces p JOIN kept_files f USING (session_id, sha256)
        WHERE p.header IS NULL ORDER BY session_id, sha256, p.at LIMIT 1
        """;

    private const string UpdatePieceSql = """
        UPDATE kept_file_pieces SET header = $1, content = $2 WHERE session_id = $3 AND sha256 = $4 AND at = $5 AND header IS NULL
        """;

    internal async Task<bool> TryEncryptAllAsync(CancellationToken cancellationToken)
    {
        var uncheckedBytes = BytesPerDiskCheck;
        while (await FindNextAsync(cancellationToken) is { } row)
        {
            uncheckedBytes += row.Content.Length;
            if (uncheckedBytes > BytesPerDiskCheck)
            {
                if (!await disk.HasRoomAsync(MinFreeBytes, cancellationToken))
                    return false;
                uncheckedBytes = 0;
            }

            var (header, content) = await cipher.EncryptAsync(row.Address, row.Content);
            await database.ExecuteBatchAsync(cancellationToken, DatabaseExecutor.CreateCommand(row.UpdateSql, [header, content, .. row.Key]));
        }

        return true;
    }

    private static OldRow ReadInput(NpgsqlDataReader row)
    {
        var tenant = row.GetString(1);
        var sha256 = row.GetString(2);
        return new(row.GetFieldValue<byte[]>(0), StoredFileCipher.GetInputAddress(new(tenant), sha256, 0), UpdateInputSql, [tenant, sha256]);
    }

    private static OldRow ReadPiece(NpgsqlDataReader row)
    {
        var file = new ArtifactId(new(row.GetString(1)), new(row.GetInt64(3)), row.GetString(2));
        var offset = row.GetInt64(4);
        var address = StoredFileCipher.GetArtifactAddress(file, offset);
        return new(row.GetFieldValue<byte[]>(0), address, UpdatePieceSql, [file.Session.Value, file.Sha256, offset]);
    }

    private async Task<OldRow?> FindNextAsync(CancellationToken cancellationToken) =>
        await FindAsync(SelectInputSql, ReadInput, cancellationToken) ?? await FindAsync(SelectPieceSql, ReadPiece, cancellationToken);

    private Task<OldRow?> FindAsync(string sql, Func<NpgsqlDataReader, OldRow> read, CancellationToken cancellationToken) =>
        database.QueryAsSystemAsync(
            DatabaseExecutor.CreateCommand(sql), async (rows, token) => await rows.ReadAsync(token) ? read(rows) : null, cancellationToken);

    private sealed record OldRow(byte[] Content, ChunkAddress Address, string UpdateSql, object[] Key);
}
