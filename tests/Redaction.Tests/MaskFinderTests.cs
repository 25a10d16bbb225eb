namespace Cavra.Actors.Redaction.Tests;

public sealed class MaskFinderTests
{
    [Theory]
    [InlineData("workers=4\ndb_password=example-value-9f3a")]
    [InlineData("{\"token\": \"example-value-9f3a\", \"port\": 1}")]
    [InlineData("url = postgres://app:example-value@db/shop")]
    [InlineData("requirepass example-value-9f3a")]
    [InlineData("db:5432:shop:app:example-value-9f3a")]
    [InlineData("<password>example-value-9f3a</password>")]
    [InlineData("0 3 * * * root mysqldump -pexample-value shop")]
    [InlineData("proxy_set_header X-Auth \"Bearer abcdefghijklmnop0123\";")]
    [InlineData("GITHUB=ghp_abcdefghijklmnopqrstuvwxyz0123456789")]
    [InlineData("mara:$6$salt$abcdefghijklmnopqrstuvwxyz:20000::::::")]
    [InlineData("-----BEGIN PRIVATE KEY-----\nabcdefgh\n-----END PRIVATE KEY-----")]
    [InlineData("-----END CERTIFICATE-----\n-----BEGIN PRIVATE KEY-----\nabcdefgh\n-----END PRIVATE KEY-----")]
    public void FindMaskedLine_MaskedFileWrittenBack_FindsTheMask(string content)
    {
        using var redactor = new Redactor(RedactionRules.BuiltIn);
        var command = $"tee /etc/app.conf <<'END'\n{redactor.MaskText(content + "\n")}END";

        var line = MaskFinder.FindMaskedLine(command, RedactionRules.BuiltIn).ShouldNotBeNull(command);

        command.Split('\n')[line - 1].ShouldContain("***");
    }

    [Theory]
    [InlineData("*** Authorized users only ***")]
    [InlineData("# *** Change your password: ***")]
    [InlineData("Notice: *** maintenance tonight ***")]
    [InlineData("MOTD=\"*** production ***\"")]
    [InlineData("*/5 * * * * root /usr/bin/rotate-token")]
    [InlineData("/*** comment ***/\npassword: ********")]
    [InlineData("Title\n\n***\n\n***bold*** text")]
    [InlineData("separator = \"***\"")]
    [InlineData("+ /srv/app/***")]
    public void FindMaskedLine_OrdinaryAsterisks_FindsNothing(string content) =>
        MaskFinder.FindMaskedLine($"tee /etc/motd <<'END'\n{content}\nEND", RedactionRules.BuiltIn).ShouldBeNull();
}
