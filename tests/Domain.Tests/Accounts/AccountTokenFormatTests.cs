using Cavra.Actors.Domain.Accounts;

namespace Cavra.Actors.Domain.Tests.Accounts;

/// <summary>Tests the token format, which secret scanners also depend on.</summary>
public sealed class AccountTokenFormatTests
{
    [Fact]
    public void GenerateToken_ManyCalls_ReturnsUniqueWellFormedTokens()
    {
        var secrets = Enumerable.Range(0, 1000).Select(_ => AccountTokenFormat.GenerateToken()).ToList();

        secrets.ShouldAllBe(s => AccountTokenFormat.IsWellFormed(s) && s.Length == 55);
        secrets.Distinct().Count().ShouldBe(1000);
    }

    // The last six characters are the zlib CRC-32 of all preceding characters, in base 62.
    [Theory]
    [InlineData("cavra_0000000000000000000000000000000000000000000", "0pelFs", true)]
    [InlineData("cavra_0000000000000000000000000000000000000000001", "0pelFs", false)]
    public void IsWellFormed_Checksum_MustMatchZlibCrc32(string prefix, string checksum, bool isWellFormed) =>
        AccountTokenFormat.IsWellFormed(prefix + checksum).ShouldBe(isWellFormed);

    [Fact]
    public void IsWellFormed_AnyCharacterChanged_ReturnsFalse()
    {
        var secret = AccountTokenFormat.GenerateToken();

        for (var i = 0; i < secret.Length; i++)
            AccountTokenFormat.IsWellFormed(secret[..i] + (secret[i] == 'a' ? 'b' : 'a') + secret[(i + 1)..]).ShouldBeFalse($"character {i}");
        AccountTokenFormat.IsWellFormed(secret[..^1]).ShouldBeFalse();
        AccountTokenFormat.IsWellFormed(secret + "a").ShouldBeFalse();
        AccountTokenFormat.IsWellFormed("").ShouldBeFalse();
    }
}
