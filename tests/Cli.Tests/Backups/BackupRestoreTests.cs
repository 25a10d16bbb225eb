using System.IO.Compression;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Cavra.Actors.Cli.Processes;
using Cavra.Actors.Cli.Tests.StandIn;
using Cavra.Actors.Operations;
using Cavra.Actors.Testing.Postgres;
using Npgsql;

namespace Cavra.Actors.Cli.Tests.Backups;

[Trait("Tier", "Slow")]
public sealed class BackupRestoreTests
{
    [Fact]
    public async Task Restore_IntoEmptyDatabase_RestoresDataKeysAndSettings()
    {
        await using var source = await TestDatabase.CreateAsync();
        await using var target = await TestDatabase.CreateAsync(migrated: false);
        using var cli = await CreateBackupAsync(source);
        File.GetUnixFileMode(Path.Combine(cli.Folder, "backup")).ShouldBe(UnixFileMode.UserRead | UnixFileMode.UserWrite);
        (await cli.RunAsync("restore", "backup", "--settings", "etc")).ShouldBe(1);
        cli.Error.ShouldContain("replace_required: ");
        cli.Error.ShouldContain(source.Name);
        Directory.Delete(Path.Combine(cli.Folder, "data"), recursive: true);
        WriteSettings(cli, target);

        (await cli.RunAsync("restore", "backup", "--settings", "etc")).ShouldBe(0, cli.Error);

        const string query = "SELECT name FROM schema_migrations ORDER BY version";
        (await target.ReadFirstColumnAsync(query)).ShouldBe(await source.ReadFirstColumnAsync(query));
        (await File.ReadAllTextAsync(Path.Combine(cli.Folder, "data/keys/installation.key"))).ShouldBe("key");
        (await File.ReadAllTextAsync(Path.Combine(cli.Folder, "etc/settings.json"))).ShouldContain(target.Name);
    }

    [Fact]
    public async Task Restore_OnAnotherMachine_OmitsExtensionsAndSilosAndLeftovers_AndEndsGrantsAndSignIns()
    {
        await using var source = await TestDatabase.CreateAsync();
        await using var target = await TestDatabase.CreateAsync(migrated: false);
        await source.ExecuteAsync("""
            CREATE EXTENSION pg_stat_statements;
            INSERT INTO grants (tenant_id, grant_id, session_id, holder, expires_at, item) VALUES ('demo', 'grant-1-1', 1, 'ada', now(), '{}');
            INSERT INTO user_accounts (id, tenant_id, user_name, roles, groups, created_at, security_stamp)
            VALUES ('1', 'demo', 'ada', '{admin}', '{dba}', now(), 's');
            INSERT INTO user_invitations (token_hash, user_id, expires_at) VALUES ('h', '1', now());
            INSERT INTO user_sign_ins (id, user_id, client_id, security_stamp, created_at, expires_at) VALUES ('1', '1', 'cli', 's', now(), now());
            INSERT INTO oauth_tokens (id) VALUES ('1');
            INSERT INTO emergency_logins (tenant_id, subject, token_hash, break_glass_id) VALUES ('demo', 'ada', 'h', 'el-1');
            INSERT INTO orleans.orleansmembershipversiontable (deploymentid) VALUES ('cavra');
            INSERT INTO orleans.orleansmembershiptable (deploymentid, address, port, generation, siloname, hostname, status, starttime, iamalivetime)
            VALUES ('cavra', '127.0.0.1', 11111, 1, 'silo', 'original', 3, now(), now());
            """);
        using var cli = await CreateBackupAsync(source);
        Directory.Move(Path.Combine(cli.Folder, "data/keys"), Path.Combine(cli.Folder, "data/.restore-20260101000000"));
        WriteSettings(cli, target);

        (await cli.RunAsync("restore", "backup", "--settings", "etc")).ShouldBe(0, cli.Error);

        (await target.ReadFirstColumnAsync("SELECT extname::text FROM pg_extension")).ShouldBe(["plpgsql"]);
        (await target.ReadFirstColumnAsync("SELECT grant_id FROM grants WHERE restored_at IS NOT NULL")).ShouldBe(["grant-1-1"]);
        foreach (var table in new[] { "user_invitations", "user_sign_ins", "oauth_tokens", "emergency_logins" })
            (await target.ReadFirstColumnAsync($"SELECT t::text FROM {table} t")).ShouldBeEmpty();
        cli.Out.ShouldContain("ada (tenant demo): admin, dba");
        (await target.ReadFirstColumnAsync("SELECT hostname FROM orleans.orleansmembershiptable")).ShouldBeEmpty();
        Directory.GetDirectories(Path.Combine(cli.Folder, "data"), ".restore-*").ShouldBeEmpty();
    }

    [Fact]
    public async Task Restore_OverTheSameInstallation_KeepsLaterRevocations_AndWaitsForOneConfirmation()
    {
        await using var database = await TestDatabase.CreateAsync();
        await database.ExecuteAsync("""
            INSERT INTO user_accounts (id, tenant_id, user_name, roles, groups, created_at, security_stamp)
            SELECT name, 'demo', name, '{admin}', '{}', now(), 's' FROM unnest('{ada,bob}'::text[]) name;
            INSERT INTO account_registries VALUES ('demo', 1);
            INSERT INTO accounts SELECT 'demo', name, '{"created_at": "2001-01-01", "tokens": [{"id": "tok-1", "expires_at": "2999-01-01"}]}'
            FROM unnest('{ci,gone,off,rotated}'::text[]) name;
            """);
        using var cli = await CreateBackupAsync(database);
        await database.ExecuteAsync("""
            UPDATE user_accounts SET disabled_at = now() WHERE user_name = 'bob';
            UPDATE accounts SET account = account || '{"enabled": false}' WHERE name = 'off';
            UPDATE accounts SET account = jsonb_set(account, '{tokens,0,revoked_at}', '"2001-01-02"') WHERE name = 'rotated';
            DELETE FROM accounts WHERE name = 'gone';
            INSERT INTO audit_log (tenant_id, at, actor, action, object, outcome)
            VALUES ('demo', now(), 'ada', 'account.remove', 'account:gone', 'ok'), ('demo', now(), 'ada', 'hook.secret', 'hook:alerts', 'ok');
            """);
        NpgsqlConnection.ClearAllPools();

        (await cli.RunAsync("restore", "backup", "--settings", "etc", "--replace")).ShouldBe(0, cli.Error);

        foreach (var name in await database.ReadFirstColumnAsync($"SELECT datname::text FROM pg_database WHERE datname ~ '^{database.Name}_'"))
            await database.ExecuteAsync($"DROP DATABASE {name}");
        cli.Out.ShouldContain("restore --confirm --settings");
        (await database.ReadFirstColumnAsync("SELECT user_name FROM user_accounts WHERE disabled_at IS NULL")).ShouldBe(["ada"]);
        const string Usable = "SELECT name FROM accounts WHERE account -> 'enabled' IS NULL AND account #> '{tokens,0,revoked_at}' IS NULL";
        (await database.ReadFirstColumnAsync(Usable)).ShouldBe(["ci"]);

        using var declining = new CliTestHarness { IsTerminal = true, CanPrompt = true, Input = "n\n" };
        (await declining.RunAsync("restore", "--confirm", "--settings", Path.Combine(cli.Folder, "etc"))).ShouldBe(1, declining.Error);
        declining.Out.ReplaceLineEndings(" ").ShouldMention("person bob ... account gone ... account off ... tok-1 of rotated ... hook:alerts ... ada");
        (await database.ReadFirstColumnAsync(RestoreNames.SelectHoldSql)).Count.ShouldBe(1);
        (await cli.RunAsync("restore", "--confirm", "--settings", "etc")).ShouldBe(0, cli.Error);
        (await database.ReadFirstColumnAsync(RestoreNames.SelectHoldSql)).ShouldBeEmpty();
    }

    [Theory]
    [InlineData("SELECT 1", "public")]
    [InlineData("ALTER TABLE grants DROP restored_at; DROP TABLE confirmations, run_comments CASCADE", "public")]
    [InlineData("ALTER SCHEMA public RENAME TO cavra; CREATE SCHEMA public; CREATE TABLE accounts ()", "cavra")]
    public async Task Finish_DatabaseOfAnyLayout_RecordsRestoreAndListsValidTokens(string layout, string schema)
    {
        await using var database = await TestDatabase.CreateAsync();
        await database.ExecuteAsync("""
            INSERT INTO audit_log (tenant_id, at, actor, action, object, outcome) VALUES ('demo', now() - interval '1 day', 'ada', 'a', 'b', 'ok');
            INSERT INTO account_registries VALUES ('demo', 1);
            INSERT INTO accounts VALUES ('demo', 'ci', '{"tokens": [{"id": "tok-valid", "expires_at": "2999-01-01"},
                {"id": "tok-ended", "expires_at": "2001-01-01"}, {"id": "tok-ended", "expires_at": "2999-01-01", "revoked_at": "2001-01-01"}]}');
            """ + layout);
        using var cli = new CliTestHarness().WithVariable("SUDO_USER", "o'brien");
        WriteSettings(cli, database);
        (await cli.RunAsync("restore", "--settings", "etc")).ShouldBe(2);

        (await cli.RunAsync("restore", "--finish", "--settings", "etc")).ShouldBe(0, cli.Error);

        cli.Out.ShouldContain("tok-valid");
        cli.Out.ShouldNotContain("tok-ended");
        (await database.ReadFirstColumnAsync($"SELECT action FROM {schema}.audit_log WHERE tenant_id = 'demo' AND detail ~ 'brien'"))
            .ShouldBe(["installation.restore"]);
        (await database.ReadFirstColumnAsync($"SELECT (last_value > 86400)::text FROM {schema}.session_ids")).ShouldBe(["true"]);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Restore_LastRenameFails_LeavesFilesAndDatabaseAsTheyWere(bool hasData)
    {
        await using var source = await TestDatabase.CreateAsync();
        await using var target = await TestDatabase.CreateAsync(migrated: false);
        using var cli = await CreateBackupAsync(source);
        if (hasData) await target.ExecuteAsync("CREATE TABLE newer ()");
        WriteSettings(cli, target);
        cli.WriteFile("data/keys/installation.key", "newer");
        var immutable = Path.Combine(cli.Folder, "etc/settings.json");
        var runner = AdminPrograms.Uninterruptible;
        Assert.SkipUnless((await runner.RunAsync(["chattr", "+i", immutable])).ExitCode == 0, "needs root and immutable files");
        try
        {
            (await cli.RunAsync("restore", "backup", "--settings", "etc", "--replace")).ShouldBe(1);
        }
        finally
        {
            await runner.RunOrFailAsync(["chattr", "-i", immutable]);
        }

        cli.Error.ShouldContain("file_error: ");
        (await File.ReadAllTextAsync(Path.Combine(cli.Folder, "data/keys/installation.key"))).ShouldBe("newer");
        Directory.GetFileSystemEntries(Path.Combine(cli.Folder, "etc")).Select(Path.GetFileName)
            .ShouldBe(["host.env", "settings.json"], ignoreOrder: true);
        Directory.GetDirectories(Path.Combine(cli.Folder, "data")).Select(Path.GetFileName).ShouldBe(["keys"]);
        (await target.ReadFirstColumnAsync("SELECT tablename::text FROM pg_tables WHERE schemaname = 'public'")).Count.ShouldBe(hasData ? 1 : 0);
        (await source.ReadFirstColumnAsync($"SELECT datname::text FROM pg_database WHERE datname ~ '^{target.Name}_'")).ShouldBeEmpty();
    }

    [Fact]
    public async Task Restore_AfterKilledRestore_DropsOnlyItsDatabaseAndSkipsUsedRunIds()
    {
        await using var source = await TestDatabase.CreateAsync();
        await using var target = await TestDatabase.CreateAsync();
        using var cli = await CreateBackupAsync(source);
        await source.ExecuteAsync($"CREATE DATABASE {target.Name}_restore_20260101000000");
        await source.ExecuteAsync($"CREATE DATABASE {target.Name}_restore_drill");
        await target.ExecuteAsync("SELECT setval('session_ids', 900000)");
        WriteSettings(cli, target);

        (await cli.RunAsync("restore", "backup", "--settings", "etc", "--replace")).ShouldBe(0, cli.Error);

        var others = await source.ReadFirstColumnAsync($"SELECT datname::text FROM pg_database WHERE datname ~ '^{target.Name}_'");
        foreach (var name in others) await source.ExecuteAsync($"DROP DATABASE {name}");
        others.Where(name => name.Contains("_restore_", StringComparison.Ordinal)).ShouldBe([$"{target.Name}_restore_drill"]);
        (await target.ReadFirstColumnAsync("SELECT (first_id > 900063)::text FROM take_session_ids(0, 1)")).ShouldBe(["true"]);
    }

    [Fact]
    public async Task Restore_KeysAreALink_KeepsItOrSaysHowToCreateIt()
    {
        await using var source = await TestDatabase.CreateAsync();
        await using var first = await TestDatabase.CreateAsync(migrated: false);
        await using var second = await TestDatabase.CreateAsync(migrated: false);
        using var cli = await CreateBackupAsync(source);
        var link = Path.Combine(cli.Folder, "data/keys");
        var elsewhere = Path.Combine(cli.Folder, "elsewhere");
        Directory.Move(link, elsewhere);
        Directory.CreateSymbolicLink(link, elsewhere);
        (await cli.RunAsync("backup", "linked", "--settings", "etc")).ShouldBe(0, cli.Error);
        cli.Error.ShouldContain(elsewhere);

        WriteSettings(cli, first);
        (await cli.RunAsync("restore", "linked", "--settings", "etc", "--replace")).ShouldBe(0, cli.Error);
        File.Exists(Path.Combine(link, "installation.key")).ShouldBeTrue();
        cli.Error.ShouldNotContain("ln -s");

        Directory.Delete(Path.Combine(cli.Folder, "data"), recursive: true);
        foreach (var previous in Directory.GetDirectories(Path.Combine(cli.Folder, "etc"))) Directory.Delete(previous, recursive: true);
        WriteSettings(cli, second);
        (await cli.RunAsync("restore", "linked", "--settings", "etc")).ShouldBe(0, cli.Error);
        cli.Error.ShouldContain($"ln -s -- {elsewhere} {link}");
    }

    [Fact]
    public async Task Backup_RenewedWorkerCertificate_ReplacesTheOriginal()
    {
        await using var source = await TestDatabase.CreateAsync();
        using var cli = await CreateBackupAsync(source);
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=local-1", key, HashAlgorithmName.SHA256);
        using var original = request.CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddYears(1));
        using var renewed = request.CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddYears(2));
        Directory.CreateDirectory(Path.Combine(cli.Folder, "etc/workers/local-1/data"));
        cli.WriteFile("etc/workers/local-1/worker.crt", original.ExportCertificatePem());
        cli.WriteFile("etc/workers/local-1/data/renewed.crt", renewed.ExportCertificatePem());

        (await cli.RunAsync("backup", "second", "--settings", "etc")).ShouldBe(0, cli.Error);

        await using var archive = await ZipFile.OpenReadAsync(Path.Combine(cli.Folder, "second"));
        using var reader = new StreamReader(await archive.GetEntry("settings/workers/local-1/worker.crt")!.OpenAsync());
        (await reader.ReadToEndAsync()).ShouldBe(renewed.ExportCertificatePem());
    }

    [Theory]
    [InlineData("data/keys", "data/..", "is not allowed")]
    [InlineData("data/keys", "/keys", "is not allowed")]
    [InlineData("\"sha256\":\"", "\"sha256\":\"0", "does not match its checksum")]
    [InlineData("cavra_app", "pg_execute_server_program", "not Cavra's")]
    public async Task Restore_AlteredBackup_IsRefused(string original, string altered, string expected)
    {
        await using var source = await TestDatabase.CreateAsync();
        using var cli = await CreateBackupAsync(source);
        await using (var archive = await ZipFile.OpenAsync(Path.Combine(cli.Folder, "backup"), ZipArchiveMode.Update))
        {
            string manifest;
            using (var reader = new StreamReader(await archive.GetEntry("manifest.json")!.OpenAsync()))
                manifest = (await reader.ReadToEndAsync()).Replace(original, altered, StringComparison.Ordinal);
            ReplaceEntry(archive, "manifest.json", manifest);
            ReplaceEntry(archive, "manifest.sha256", Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(manifest))));
        }

        (await cli.RunAsync("restore", "backup", "--settings", "etc", "--replace")).ShouldBe(1);

        cli.Error.ShouldContain(expected);
        Directory.GetFileSystemEntries(Path.Combine(cli.Folder, "data")).Select(Path.GetFileName).ShouldBe(["keys"]);
    }

    private static void ReplaceEntry(ZipArchive archive, string name, string text)
    {
        archive.GetEntry(name)!.Delete();
        using var stream = archive.CreateEntry(name).Open();
        stream.Write(Encoding.UTF8.GetBytes(text));
    }

    private static void WriteSettings(CliTestHarness cli, TestDatabase database) =>
        cli.WriteFile("etc/settings.json", new JsonObject { ["Database"] = database.OwnerConnectionString }.ToJsonString());

    private static async Task<CliTestHarness> CreateBackupAsync(TestDatabase database)
    {
        var cli = new CliTestHarness().WithVariable("CAVRA_DATA", null);
        Directory.CreateDirectory(Path.Combine(cli.Folder, "etc"));
        Directory.CreateDirectory(Path.Combine(cli.Folder, "data/keys"));
        cli.WriteFile("data/keys/installation.key", "key");
        cli.WriteFile("etc/host.env", $"CAVRA_DATA={cli.Folder}/data\n");
        WriteSettings(cli, database);
        await using var held = File.Open(Path.Combine(cli.Folder, "data/keys/held.lock"), FileMode.Create, FileAccess.Write, FileShare.None);
        (await cli.RunAsync("backup", "backup", "--settings", "etc")).ShouldBe(0, cli.Error);
        return cli;
    }
}
