using System.Data;
using Cavra.Actors.WorkerAgent.Databases.Imports;
using Cavra.Actors.WorkerAgent.Databases.Rows;
using Npgsql;

namespace Cavra.Actors.WorkerAgent.Databases.Engines.Postgres;

/// <summary>Sends a file to the server's own <c>COPY</c>, as psql does.</summary>
internal static class PostgresImporter
{
    /// <summary>Returns the number of rows in the file. The connection must be in a transaction, which a failure leaves aborted.</summary>
    /// <param name="isSaved">Whether the rows must stay within <see cref="RowLimits"/>.</param>
    internal static async Task<long> ImportAsync(NpgsqlConnection connection, ImportFile file, bool isSaved, CancellationToken cancellationToken)
    {
        var import = file.Import;
        var parser = new ImportParser(import);
        var writer = await connection.BeginTextImportAsync($"COPY {import.Target} FROM STDIN {import.Format.Sql}", cancellationToken);
        await using var stream = (NpgsqlRawCopyStream)writer.BaseStream;
        try
        {
            await foreach (var text in file.ReadAsync(cancellationToken))
            {
                parser.Add(text);
                if (isSaved && parser.RowCount > RowLimits.MaxRows)
                    throw RowChangeException.ForTooManyRows();
                await stream.WriteAsync(file.Encoding.GetBytes(text), cancellationToken);
            }

            parser.Complete();
            return parser.RowCount;
        }
        catch (Exception error) when (error is ImportException or RowChangeException or OperationCanceledException)
        {
            // Closing the stream alone would complete the statement.
            if (connection.State == ConnectionState.Open)
                await stream.CancelAsync();
            throw;
        }
    }
}
