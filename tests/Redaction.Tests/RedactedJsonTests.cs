namespace Cavra.Actors.Redaction;

/// <summary>Tests that masking keeps JSON valid and treats an array of arguments as one command.</summary>
public sealed class RedactedJsonTests
{
    [Theory]
    [InlineData("""{"command":["mysql","-uroot","-phunter2","db"],"n":1}""", """{"command":["mysql","-uroot","-p***","db"],"n":1}""")]
    [InlineData("""["curl","-u","admin:hun ter2","-H","A: é","x"]""", """["curl","-u","admin:***","-H","A: é","x"]""")]
    [InlineData("""{"a":[{"reason":"use password=hunter2 \"x\""},null]}""", """{"a":[{"reason":"use password=*** \"x\""},null]}""")]
    [InlineData("""["sh","-c","PGPASSWORD=hunter2 psql"]""", """["sh","-c","PGPASSWORD=*** psql"]""")]
    [InlineData("""{"password":null,"token":12,"steps":["a","b"]}""", """{"password":null,"token":12,"steps":["a","b"]}""")]
    public void MaskJson_SecretsInStrings_AreMasked(string json, string expected)
    {
        using var redactor = RedactorTestHelper.CreateRedactor();
        JsonElement.DeepEquals(redactor.MaskJson(JsonElement.Parse(json)), JsonElement.Parse(expected)).ShouldBeTrue();
        redactor.WouldMaskJson(JsonElement.Parse(json)).ShouldBe(json != expected);
    }
}
