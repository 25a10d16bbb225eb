using Cavra.Actors.Hosts.Terminals;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Tests;

public sealed class ShellStorageCipherTests
{
    private static readonly byte[] Key = new byte[32];

    [Fact]
    public void Decrypt_EncryptedVariables_RestoresThemExactly()
    {
        using var cipher = new ShellStorageCipher(Key);
        ShellVariable[] variables =
        [
            new("a") { Value = "" }, new("b") { Value = "(x\n", Exported = true }, new("c") { Items = [] }, new("d") { Items = [""] },
            new("e") { Items = ["x y", "", "é"] }, new("unset"), new("secret") { SealedValue = "c2VhbGVk" },
        ];

        var encrypted = variables.Select(v => cipher.Encrypt(v)).ToList();

        encrypted.SelectMany(ShellStates.GetPlainValues).ShouldBeEmpty();
        encrypted.Select(cipher.Decrypt).ShouldBe(variables);
    }

    [Fact]
    public void Decrypt_OtherKeyOtherNameOrSecret_IsUnavailable()
    {
        using var cipher = new ShellStorageCipher(Key);
        using var otherTenant = new ShellStorageCipher([1, .. Key[1..]]);
        var stored = cipher.Encrypt(new ShellVariable("a") { Value = "x" });

        otherTenant.Decrypt(stored).Problem.ShouldNotBeNull();
        cipher.Decrypt(stored with { Name = "PATH" }).Problem.ShouldNotBeNull();
        cipher.Decrypt(stored with { StoredValue = ShellStateCipher.Encrypt(Key, "a", "=secret") }).Problem.ShouldNotBeNull();
    }

    [Theory]
    [InlineData("/srv/app", true)]
    [InlineData("computed", false)]
    public void Encrypt_NoKey_KeepsOnlyWhatTheCommandSpellsOut(string value, bool isKept)
    {
        using var cipher = new ShellStorageCipher([]);

        var stored = cipher.Encrypt(new ShellVariable("a") { Value = value }, new() { Argv = ["cd /srv/app; a=$(cat f)"], Shell = true });

        (stored.Value is not null, stored.Problem is null).ShouldBe((isKept, isKept));
    }
}
