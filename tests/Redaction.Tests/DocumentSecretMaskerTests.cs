namespace Cavra.Actors.Redaction;

/// <summary>Tests the masking of documents that are attached to an investigation.</summary>
public sealed class DocumentSecretMaskerTests
{
    [Theory]
    [InlineData("echo -n '<password>' | base64", "echo -n '<password>' | base64")]
    [InlineData("login <password> --verbose", "login <password> --verbose")]
    [InlineData("login <password> --token=hunter2", "login <password> --token=***")]
    [InlineData("<password>!hunter2</password>", "<password>***</password>")]
    [InlineData("<password>hunter2", "<password>***")]
    public void MaskSecrets_AngleBrackets_MasksOnlyLiteralSecrets(string document, string expected) =>
        DocumentSecretMasker.MaskSecrets(document, RedactionRules.BuiltIn).ShouldBe(expected);
}
