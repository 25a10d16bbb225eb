using System.Security.Cryptography;

namespace Cavra.Actors.Credentials.Sealed;

/// <summary>
/// Hazard E09: the database never contains a plaintext value or a key, and a server without the installation key reports an error.
/// </summary>
public sealed class SealedValuesTests : IDisposable
{
    private static readonly SealedValueName Name = SealedValueName.ForCredential("demo", "cred-db", "prod", 7);
    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-sealed-").FullName;
    private readonly MemoryRows _rows = new();

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task AValueOfOneHost_OpensAtAnotherWithTheSameKey_AndTheRowsAloneAreWorthNothing()
    {
        (await Host("a").Values.TryAddValueAsync(Name, "planted-value-123"u8.ToArray())).ShouldBeTrue();
        File.Copy(KeyFile("a"), Made(KeyFile("b")));

        using var value = await Host("b").Values.LoadAndDecryptAsync(Name, CancellationToken.None);

        Encoding.UTF8.GetString(value.GetSpan()).ShouldBe("planted-value-123");
        File.GetUnixFileMode(KeyFile("a")).ShouldBe(UnixFileMode.UserRead | UnixFileMode.UserWrite);
        var row = _rows.Rows.ShouldHaveSingleItem();
        row.Content.AsSpan().IndexOf("planted-value"u8).ShouldBe(-1);
        File.ReadAllText(KeyFile("a")).ShouldNotContain(row.KeyId);
        (await Should.ThrowAsync<SealedValueException>(() => Host("c").Values.LoadAndDecryptAsync(Name, CancellationToken.None))).Code.ShouldBe("installation_key_missing");
    }

    [Fact]
    public async Task AHostWithAnotherKey_IsToldAtItsStart_AndSealsNothing()
    {
        await Host("a").Values.TryAddValueAsync(Name, "planted-value-123"u8.ToArray());
        var other = Host("b");
        other.Key.CreateKeyFileIfMissing();

        var error = await Should.ThrowAsync<SealedValueException>(() => other.Values.VerifyActiveKeyAsync([], CancellationToken.None));

        error.Code.ShouldBe("installation_key_wrong");
        error.Message.ShouldContain(KeyFile("b"));
        (await Should.ThrowAsync<SealedValueException>(() => other.Values.TryAddValueAsync(Name with { Version = 8 }, "planted-value-456"u8.ToArray())))
            .Code.ShouldBe("installation_key_wrong");
        _rows.Rows.Count.ShouldBe(1);
    }

    [Fact]
    public async Task AHostWithoutAKey_StartsOnlyWhereItOpensNothing()
    {
        await Host("a").Values.VerifyActiveKeyAsync([SealedValueKinds.Credential], CancellationToken.None);
        await Host("a").Values.TryAddValueAsync(Name, "planted-value-123"u8.ToArray());

        await Host("b").Values.VerifyActiveKeyAsync([], CancellationToken.None);
        var error = await Should.ThrowAsync<SealedValueException>(
            () => Host("b").Values.VerifyActiveKeyAsync([SealedValueKinds.Credential], CancellationToken.None));

        error.Code.ShouldBe("installation_key_missing");
        error.Message.ShouldContain("CAVRA_SECRETS__KEY_FILE");
        File.Exists(KeyFile("b")).ShouldBeFalse();
    }

    [Fact]
    public async Task OfTwoHostsThatMakeAKeyAtOnce_TheSecondKeepsNone()
    {
        var first = Host("a");
        _rows.BeforeUse = () => first.Values.TryAddValueAsync(Name, "planted-value-123"u8.ToArray());

        var error = await Should.ThrowAsync<SealedValueException>(() => Host("b").Values.TryAddValueAsync(Name with { Version = 8 }, "planted-value-456"u8.ToArray()));

        error.Code.ShouldBe("installation_key_missing");
        File.Exists(KeyFile("b")).ShouldBeFalse();
        File.Exists(KeyFile("a")).ShouldBeTrue();
    }

    [Fact]
    public async Task AHostOfACluster_MakesNoKeyThatItsOthersWouldLack()
    {
        var values = new SealedValueService(_rows, new InstallationKeyRing(KeyFile("a"), isConfigured: false), isSingleServer: false);

        var error = await Should.ThrowAsync<SealedValueException>(() => values.TryAddValueAsync(Name, "planted-value-123"u8.ToArray()));

        error.Code.ShouldBe("installation_key_missing");
        error.Message.ShouldContain("openssl rand -base64 32");
        File.Exists(KeyFile("a")).ShouldBeFalse();
    }

    [Theory]
    [InlineData("other", "credential", "cred-db", "prod", 7)]
    [InlineData("demo", "worker_ca", "cred-db", "prod", 7)]
    [InlineData("demo", "credential", "cred-other", "prod", 7)]
    [InlineData("demo", "credential", "cred-db", "dev", 7)]
    [InlineData("demo", "credential", "cred-db", "prod", 8)]
    public async Task ARow_PutInAnothersPlace_DoesNotOpen(string tenant, string kind, string id, string scope, long version)
    {
        var host = Host("a");
        await host.Values.TryAddValueAsync(Name, "planted-value-123"u8.ToArray());
        var other = new SealedValueName(tenant, kind, id, scope, version);
        _rows.Rows[0] = _rows.Rows[0] with { Name = other };

        (await Should.ThrowAsync<SealedValueException>(() => host.Values.LoadAndDecryptAsync(other, CancellationToken.None))).Code.ShouldBe("sealed_value_damaged");
    }

    [Fact]
    public async Task AChangedByte_IsNoticed_AndSoIsARowThatIsGone()
    {
        var host = Host("a");
        await host.Values.TryAddValueAsync(Name, "planted-value-123"u8.ToArray());
        _rows.Rows[0].Content[^1] ^= 1;

        (await Should.ThrowAsync<SealedValueException>(() => host.Values.LoadAndDecryptAsync(Name, CancellationToken.None))).Code.ShouldBe("sealed_value_damaged");
        await host.Values.RemoveUpToVersionAsync(Name);
        (await Should.ThrowAsync<SealedValueException>(() => host.Values.LoadAndDecryptAsync(Name, CancellationToken.None))).Code.ShouldBe("sealed_value_missing");
    }

    [Theory]
    [InlineData("not base64")]
    [InlineData("c2hvcnQ=")]
    [InlineData("")]
    [InlineData("# a comment alone\n")]
    public async Task AKeyFileThatIsNone_IsRefused(string text)
    {
        File.WriteAllText(Made(KeyFile("a")), text);
        File.SetUnixFileMode(KeyFile("a"), UnixFileMode.UserRead | UnixFileMode.UserWrite);

        (await Should.ThrowAsync<SealedValueException>(() => Host("a").Values.VerifyActiveKeyAsync([], CancellationToken.None))).Code.ShouldBe("installation_key_unsafe");
    }

    [Fact]
    public async Task E09_AKeyThatOthersMayRead_IsRefused_AndTheMessageSaysWhatToDo()
    {
        var host = Host("a");
        await host.Values.TryAddValueAsync(Name, "planted-value-123"u8.ToArray());
        File.SetUnixFileMode(KeyFile("a"), UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead);

        var error = await Should.ThrowAsync<SealedValueException>(() => Host("a").Values.VerifyActiveKeyAsync([], CancellationToken.None));

        error.Code.ShouldBe("installation_key_unsafe");
        error.Message.ShouldContain($"chmod 600 {KeyFile("a")}");
    }

    [Fact]
    public async Task AMountedKeyBehindALink_IsRead_AndOneThatIsMissing_IsNotMade()
    {
        await Host("a").Values.TryAddValueAsync(Name, "planted-value-123"u8.ToArray());
        var mounted = Path.Combine(_folder, "mounted.key");
        File.CreateSymbolicLink(mounted, KeyFile("a"));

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
    public async Task AChangeOfTheKey_ThatWasCutShort_LosesNothing_AndGoesOn()
    {
        const int Values = 7;
        for (var n = 0; n < Values; n++) await Host("a").Values.TryAddValueAsync(Name with { Id = $"cred-{n}" }, Encoding.UTF8.GetBytes($"planted-{n}"));
        File.Copy(KeyFile("a"), Made(KeyFile("b")));
        var running = Host("b");
        await running.Values.VerifyActiveKeyAsync([], CancellationToken.None);
        var before = _rows.Rows[0].KeyId;
        AppendKey("a");
        File.Copy(KeyFile("a"), KeyFile("b"), overwrite: true);

        _rows.Replacements = 3;
        await Should.ThrowAsync<IOException>(() => Host("a").Values.RotateKeyAsync(CancellationToken.None));

        _rows.Rows.Count(r => r.KeyId == before).ShouldBe(Values - 3);
        await AllOpen(running.Values);
        (await running.Values.TryAddValueAsync(Name with { Version = 8 }, "put-meanwhile"u8.ToArray())).ShouldBeTrue();
        _rows.Replacements = int.MaxValue;
        var done = await Host("a").Values.RotateKeyAsync(CancellationToken.None);

        (done.ReencryptedCount, done.SkippedValues.Count).ShouldBe((Values - 3, 0));
        _rows.Rows.ShouldAllBe(r => r.KeyId == done.KeyId);
        // Remove the old key from the file.
        File.WriteAllText(KeyFile("b"), File.ReadAllLines(KeyFile("b"))[^1]);
        await AllOpen(Host("b").Values);

        async Task AllOpen(SealedValueService values)
        {
            for (var n = 0; n < Values; n++)
            {
                using var value = await values.LoadAndDecryptAsync(Name with { Id = $"cred-{n}" }, CancellationToken.None);
                Encoding.UTF8.GetString(value.GetSpan()).ShouldBe($"planted-{n}");
            }
        }
    }

    [Fact]
    public async Task AKeyThatIsLostForGood_IsGivenUpWithWhatItSealed_AndAnotherIsMade()
    {
        await Host("a").Values.TryAddValueAsync(Name, "planted-value-123"u8.ToArray());
        var lost = _rows.Rows[0].KeyId;
        var values = Host("b").Values;
        var refused = await Should.ThrowAsync<SealedValueException>(
            () => values.VerifyActiveKeyAsync([SealedValueKinds.Credential], CancellationToken.None));
        refused.Message.ShouldContain(lost);

        (await Host("a").Values.DiscardLostKeyAsync(lost)).ShouldBe(0, "that host has it");
        (await values.DiscardLostKeyAsync(lost)).ShouldBe(1);

        await values.VerifyActiveKeyAsync([SealedValueKinds.Credential], CancellationToken.None);

        (await Should.ThrowAsync<SealedValueException>(() => values.LoadAndDecryptAsync(Name, CancellationToken.None))).Code.ShouldBe("sealed_value_missing");
        (await values.TryAddValueAsync(Name, "planted-value-456"u8.ToArray())).ShouldBeTrue();
    }

    // Equivalent to `openssl rand -base64 32 >> FILE`.
    private void AppendKey(string host) => File.AppendAllText(KeyFile(host), Convert.ToBase64String(RandomNumberGenerator.GetBytes(32)) + "\n");

    private (SealedValueService Values, InstallationKeyRing Key) Host(string name)
    {
        var key = new InstallationKeyRing(KeyFile(name), isConfigured: false);
        return (new SealedValueService(_rows, key, isSingleServer: true), key);
    }

    private string KeyFile(string host) => Path.Combine(_folder, host, "installation.key");

    private static string Made(string path)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        return path;
    }
}
