using System.Security.Cryptography;

namespace Cavra.Actors.Credentials.Sealed;

/// <summary>
/// Hazard E09: the database never contains a plaintext value or a key, and a server without the installation key reports an error.
/// </summary>
public sealed class SealedValueServiceTests : IDisposable
{
    private static readonly SealedValueName Name = SealedValueName.ForCredential("demo", "cred-db", "prod", 7);
    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-sealed-").FullName;
    private readonly InMemorySealedRowStore _rows = new();

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task LoadAndDecrypt_OnAnotherServer_RequiresSameKey()
    {
        (await CreateServer("a").Values.TryAddValueAsync(Name, "planted-value-123"u8.ToArray())).ShouldBeTrue();
        File.Copy(GetKeyFilePath("a"), EnsureParentDirectory(GetKeyFilePath("b")));

        using var value = await CreateServer("b").Values.LoadAndDecryptAsync(Name, CancellationToken.None);

        Encoding.UTF8.GetString(value.GetSpan()).ShouldBe("planted-value-123");
        File.GetUnixFileMode(GetKeyFilePath("a")).ShouldBe(UnixFileMode.UserRead | UnixFileMode.UserWrite);
        var row = _rows.Rows.ShouldHaveSingleItem();
        row.Content.AsSpan().IndexOf("planted-value"u8).ShouldBe(-1);
        File.ReadAllText(GetKeyFilePath("a")).ShouldNotContain(row.KeyId);
        (await Should.ThrowAsync<SealedValueException>(() => CreateServer("c").Values.LoadAndDecryptAsync(Name, CancellationToken.None))).Code.ShouldBe("installation_key_missing");
    }

    [Fact]
    public async Task VerifyActiveKey_DifferentKey_ThrowsKeyWrong()
    {
        await CreateServer("a").Values.TryAddValueAsync(Name, "planted-value-123"u8.ToArray());
        var other = CreateServer("b");
        other.Key.CreateKeyFileIfMissing();

        var error = await Should.ThrowAsync<SealedValueException>(() => other.Values.VerifyActiveKeyAsync([], CancellationToken.None));

        error.Code.ShouldBe("installation_key_wrong");
        error.Message.ShouldContain(GetKeyFilePath("b"));
        (await Should.ThrowAsync<SealedValueException>(() => other.Values.TryAddValueAsync(Name with { Version = 8 }, "planted-value-456"u8.ToArray())))
            .Code.ShouldBe("installation_key_wrong");
        _rows.Rows.Count.ShouldBe(1);
    }

    [Fact]
    public async Task VerifyActiveKey_NoKey_ThrowsOnlyIfValuesMustBeDecrypted()
    {
        await CreateServer("a").Values.VerifyActiveKeyAsync([SealedValueKinds.Credential], CancellationToken.None);
        await CreateServer("a").Values.TryAddValueAsync(Name, "planted-value-123"u8.ToArray());

        await CreateServer("b").Values.VerifyActiveKeyAsync([], CancellationToken.None);
        var error = await Should.ThrowAsync<SealedValueException>(
            () => CreateServer("b").Values.VerifyActiveKeyAsync([SealedValueKinds.Credential], CancellationToken.None));

        error.Code.ShouldBe("installation_key_missing");
        error.Message.ShouldContain("CAVRA_SECRETS__KEY_FILE");
        File.Exists(GetKeyFilePath("b")).ShouldBeFalse();
    }

    [Fact]
    public async Task TryAddValue_TwoServersRaceToCreateKey_LoserKeepsNoKeyFile()
    {
        var first = CreateServer("a");
        _rows.BeforeSetActiveKey = () => first.Values.TryAddValueAsync(Name, "planted-value-123"u8.ToArray());

        var error = await Should.ThrowAsync<SealedValueException>(() => CreateServer("b").Values.TryAddValueAsync(Name with { Version = 8 }, "planted-value-456"u8.ToArray()));

        error.Code.ShouldBe("installation_key_missing");
        File.Exists(GetKeyFilePath("b")).ShouldBeFalse();
        File.Exists(GetKeyFilePath("a")).ShouldBeTrue();
    }

    [Fact]
    public async Task TryAddValue_ClusteredServerWithoutKey_DoesNotCreateKey()
    {
        var values = new SealedValueService(_rows, new InstallationKeyRing(GetKeyFilePath("a"), isConfigured: false), isSingleServer: false);

        var error = await Should.ThrowAsync<SealedValueException>(() => values.TryAddValueAsync(Name, "planted-value-123"u8.ToArray()));

        error.Code.ShouldBe("installation_key_missing");
        error.Message.ShouldContain("openssl rand -base64 32");
        File.Exists(GetKeyFilePath("a")).ShouldBeFalse();
    }

    [Theory]
    [InlineData("other", "credential", "cred-db", "prod", 7)]
    [InlineData("demo", "worker_ca", "cred-db", "prod", 7)]
    [InlineData("demo", "credential", "cred-other", "prod", 7)]
    [InlineData("demo", "credential", "cred-db", "dev", 7)]
    [InlineData("demo", "credential", "cred-db", "prod", 8)]
    public async Task LoadAndDecrypt_RowMovedToAnotherName_ThrowsDamaged(string tenant, string kind, string id, string scope, long version)
    {
        var server = CreateServer("a");
        await server.Values.TryAddValueAsync(Name, "planted-value-123"u8.ToArray());
        var other = new SealedValueName(tenant, kind, id, scope, version);
        _rows.Rows[0] = _rows.Rows[0] with { Name = other };

        (await Should.ThrowAsync<SealedValueException>(() => server.Values.LoadAndDecryptAsync(other, CancellationToken.None))).Code.ShouldBe("sealed_value_damaged");
    }

    [Fact]
    public async Task LoadAndDecrypt_ModifiedOrDeletedRow_Throws()
    {
        var server = CreateServer("a");
        await server.Values.TryAddValueAsync(Name, "planted-value-123"u8.ToArray());
        _rows.Rows[0].Content[^1] ^= 1;

        (await Should.ThrowAsync<SealedValueException>(() => server.Values.LoadAndDecryptAsync(Name, CancellationToken.None))).Code.ShouldBe("sealed_value_damaged");
        await server.Values.RemoveUpToVersionAsync(Name);
        (await Should.ThrowAsync<SealedValueException>(() => server.Values.LoadAndDecryptAsync(Name, CancellationToken.None))).Code.ShouldBe("sealed_value_missing");
    }

    [Theory]
    [InlineData("not base64")]
    [InlineData("c2hvcnQ=")]
    [InlineData("")]
    [InlineData("# a comment alone\n")]
    public async Task VerifyActiveKey_MalformedKeyFile_ThrowsKeyUnsafe(string text)
    {
        File.WriteAllText(EnsureParentDirectory(GetKeyFilePath("a")), text);
        File.SetUnixFileMode(GetKeyFilePath("a"), UnixFileMode.UserRead | UnixFileMode.UserWrite);

        (await Should.ThrowAsync<SealedValueException>(() => CreateServer("a").Values.VerifyActiveKeyAsync([], CancellationToken.None))).Code.ShouldBe("installation_key_unsafe");
    }

    [Fact]
    public async Task E09_VerifyActiveKey_GroupReadableKeyFile_ThrowsWithChmodHint()
    {
        var server = CreateServer("a");
        await server.Values.TryAddValueAsync(Name, "planted-value-123"u8.ToArray());
        File.SetUnixFileMode(GetKeyFilePath("a"), UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead);

        var error = await Should.ThrowAsync<SealedValueException>(() => CreateServer("a").Values.VerifyActiveKeyAsync([], CancellationToken.None));

        error.Code.ShouldBe("installation_key_unsafe");
        error.Message.ShouldContain($"chmod 600 {GetKeyFilePath("a")}");
    }

    [Fact]
    public async Task ConfiguredKeyFile_SymlinkedOrMissing_IsReadButNeverCreated()
    {
        await CreateServer("a").Values.TryAddValueAsync(Name, "planted-value-123"u8.ToArray());
        var mounted = Path.Combine(_folder, "mounted.key");
        File.CreateSymbolicLink(mounted, GetKeyFilePath("a"));

        using (await new SealedValueService(_rows, new InstallationKeyRing(mounted, isConfigured: true), isSingleServer: false)
            .LoadAndDecryptAsync(Name, CancellationToken.None)) { }

        File.Delete(mounted);
        _rows.Clear();
        var error = await Should.ThrowAsync<SealedValueException>(() =>
            new SealedValueService(_rows, new InstallationKeyRing(mounted, isConfigured: true), isSingleServer: true)
                .TryAddValueAsync(Name, "planted-value-123"u8.ToArray()));
        error.Code.ShouldBe("installation_key_missing");
        File.Exists(mounted).ShouldBeFalse();
    }

    [Fact]
    public async Task RotateKey_Interrupted_ResumesWithoutDataLoss()
    {
        const int ValueCount = 7;
        for (var n = 0; n < ValueCount; n++) await CreateServer("a").Values.TryAddValueAsync(Name with { Id = $"cred-{n}" }, Encoding.UTF8.GetBytes($"planted-{n}"));
        File.Copy(GetKeyFilePath("a"), EnsureParentDirectory(GetKeyFilePath("b")));
        var running = CreateServer("b");
        await running.Values.VerifyActiveKeyAsync([], CancellationToken.None);
        var oldKeyId = _rows.Rows[0].KeyId;
        AppendKey("a");
        File.Copy(GetKeyFilePath("a"), GetKeyFilePath("b"), overwrite: true);

        _rows.ReplacementsUntilCrash = 3;
        await Should.ThrowAsync<IOException>(() => CreateServer("a").Values.RotateKeyAsync(CancellationToken.None));

        _rows.Rows.Count(r => r.KeyId == oldKeyId).ShouldBe(ValueCount - 3);
        await AssertAllValuesDecryptAsync(running.Values);
        (await running.Values.TryAddValueAsync(Name with { Version = 8 }, "put-meanwhile"u8.ToArray())).ShouldBeTrue();
        _rows.ReplacementsUntilCrash = int.MaxValue;
        var rotation = await CreateServer("a").Values.RotateKeyAsync(CancellationToken.None);

        (rotation.ReencryptedCount, rotation.SkippedValues.Count).ShouldBe((ValueCount - 3, 0));
        _rows.Rows.ShouldAllBe(r => r.KeyId == rotation.KeyId);
        // Remove the old key from the file.
        File.WriteAllText(GetKeyFilePath("b"), File.ReadAllLines(GetKeyFilePath("b"))[^1]);
        await AssertAllValuesDecryptAsync(CreateServer("b").Values);

        async Task AssertAllValuesDecryptAsync(SealedValueService values)
        {
            for (var n = 0; n < ValueCount; n++)
            {
                using var value = await values.LoadAndDecryptAsync(Name with { Id = $"cred-{n}" }, CancellationToken.None);
                Encoding.UTF8.GetString(value.GetSpan()).ShouldBe($"planted-{n}");
            }
        }
    }

    [Fact]
    public async Task DiscardLostKey_KeyUnavailable_DeletesItsValuesAndAllowsNewKey()
    {
        await CreateServer("a").Values.TryAddValueAsync(Name, "planted-value-123"u8.ToArray());
        var lostKeyId = _rows.Rows[0].KeyId;
        var values = CreateServer("b").Values;
        var error = await Should.ThrowAsync<SealedValueException>(
            () => values.VerifyActiveKeyAsync([SealedValueKinds.Credential], CancellationToken.None));
        error.Message.ShouldContain(lostKeyId);

        (await CreateServer("a").Values.DiscardLostKeyAsync(lostKeyId)).ShouldBe(0, "that host has it");
        (await values.DiscardLostKeyAsync(lostKeyId)).ShouldBe(1);

        await values.VerifyActiveKeyAsync([SealedValueKinds.Credential], CancellationToken.None);

        (await Should.ThrowAsync<SealedValueException>(() => values.LoadAndDecryptAsync(Name, CancellationToken.None))).Code.ShouldBe("sealed_value_missing");
        (await values.TryAddValueAsync(Name, "planted-value-456"u8.ToArray())).ShouldBeTrue();
    }

    // Equivalent to `openssl rand -base64 32 >> FILE`.
    private void AppendKey(string server) =>
        File.AppendAllText(GetKeyFilePath(server), Convert.ToBase64String(RandomNumberGenerator.GetBytes(32)) + "\n");

    private (SealedValueService Values, InstallationKeyRing Key) CreateServer(string name)
    {
        var key = new InstallationKeyRing(GetKeyFilePath(name), isConfigured: false);
        return (new SealedValueService(_rows, key, isSingleServer: true), key);
    }

    private string GetKeyFilePath(string server) => Path.Combine(_folder, server, "installation.key");

    private static string EnsureParentDirectory(string path)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        return path;
    }
}
