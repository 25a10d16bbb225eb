using System.Net.Sockets;
using Cavra.Actors.Storage.LocalServer;
using Microsoft.Extensions.Logging.Abstractions;
using Npgsql;

namespace Cavra.Actors.Storage.Tests.LocalServer.Triage;

/// <summary>Tests the restricted PostgreSQL socket that runbook steps use, against a real server.</summary>
public sealed class TriageProxyTests(TriageProxyTests.TriageClusterFixture fixture) : IClassFixture<TriageProxyTests.TriageClusterFixture>
{
    [Fact]
    public async Task TriageRole_OwnSqlSession_CanTerminateIt()
    {
        await using var slow = await fixture.ConnectAsync("cavra_triage", "postgres");
        await using var observer = await fixture.ConnectAsync("cavra_triage", "postgres");
        var pid = slow.ProcessID;

        var sleeping = new NpgsqlCommand("SELECT pg_sleep(600)", slow).ExecuteNonQueryAsync();
        (await QueryScalarAsync(observer, $"SELECT pg_terminate_backend({pid}, 10000)")).ShouldBe(true);

        var error = await Should.ThrowAsync<NpgsqlException>(() => sleeping.WaitAsync(TimeSpan.FromSeconds(30)));
        error.ShouldNotBeNull();
        (await QueryScalarAsync(observer, $"SELECT count(*) FROM pg_stat_activity WHERE pid = {pid}")).ShouldBe(0L);
    }

    [Theory]
    [InlineData("CREATE TABLE public.mine (n int)")]
    [InlineData("CREATE TEMP TABLE mine (n int)")]
    [InlineData("SET default_transaction_read_only = off; CREATE SCHEMA mine")]
    [InlineData("CREATE ROLE mine")]
    [InlineData("SET ROLE cavra_owner")]
    [InlineData("SELECT pg_read_file('postgresql.conf')")]
    public async Task TriageRole_WriteOrPrivilegedStatement_IsDenied(string sql)
    {
        await using var connection = await fixture.ConnectAsync("cavra_triage", "postgres");

        var error = await Should.ThrowAsync<PostgresException>(() => QueryScalarAsync(connection, sql));

        error.SqlState.ShouldBeOneOf("42501", "25006");
    }

    [Theory]
    [InlineData("cavra_owner", "postgres")]
    [InlineData("cavra_owner", "cavra")]
    [InlineData("cavra_triage", "cavra")]
    public async Task Connect_OtherRoleOrDatabase_IsRejected(string role, string database)
    {
        var error = await Should.ThrowAsync<PostgresException>(() => fixture.ConnectAsync(role, database));

        error.SqlState.ShouldBe("28000");
    }

    [Theory]
    [InlineData("user\0cavra_triage\0database\0postgres\0user\0cavra_owner\0\0")]
    [InlineData("user\0cavra_triage\0database\0postgres\0replication\0true\0\0")]
    [InlineData("user\0cavra_triage\0database\0postgres\0options\0-c role=cavra_owner\0\0")]
    public async Task Connect_ExtraStartupParameters_IsRejected(string parameters)
    {
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        await socket.ConnectAsync(new UnixDomainSocketEndPoint(Path.Combine(fixture.SocketDirectory, ".s.PGSQL.5432")));
        var body = Encoding.ASCII.GetBytes(parameters);
        byte[] packet = [.. BitConverter.GetBytes(System.Net.IPAddress.HostToNetworkOrder(body.Length + 8)), 0, 3, 0, 0, .. body];
        await socket.SendAsync(packet);

        var response = new byte[1024];
        var count = await socket.ReceiveAsync(response).WaitAsync(TimeSpan.FromSeconds(30));

        Encoding.ASCII.GetString(response, 0, count).ShouldNotStartWith("R");
    }

    private static async Task<object?> QueryScalarAsync(NpgsqlConnection connection, string sql)
    {
#pragma warning disable CA2100 // Constant texts of this file.
        await using var command = new NpgsqlCommand(sql, connection);
#pragma warning restore CA2100
        return await command.ExecuteScalarAsync();
    }

    public sealed class TriageClusterFixture : IAsyncLifetime
    {
        private readonly string _dataDirectory = Directory.CreateTempSubdirectory("cavra-tri-").FullName;
        private PrivatePostgresCluster? _cluster;

        public string SocketDirectory => Path.Combine(_dataDirectory, "triage");

        public async ValueTask InitializeAsync()
        {
            File.SetUnixFileMode(_dataDirectory, (UnixFileMode)0b111_001_001);
            _cluster = await PrivatePostgresCluster.StartAsync(
                new PrivatePostgresOptions { DataDirectory = _dataDirectory, IsDurable = false },
                NullLogger.Instance,
                TimeProvider.System
            );
        }

        public async Task<NpgsqlConnection> ConnectAsync(string role, string database)
        {
            var text =
                new NpgsqlConnectionStringBuilder { Host = SocketDirectory, Username = role, Database = database, Pooling = false }.ConnectionString;
            var connection = new NpgsqlConnection(text);
            await connection.OpenAsync();
            return connection;
        }

        public async ValueTask DisposeAsync()
        {
            if (_cluster is not null) await _cluster.DisposeAsync();
            await PrivatePostgresCluster.StopAndDeleteAsync(_dataDirectory, NullLogger.Instance, TimeProvider.System);
            Directory.Delete(_dataDirectory, recursive: true);
        }
    }
}
