using Cavra.Actors.Redaction;
using Cavra.Actors.WorkerAgent.Clouds;
using Cavra.Actors.WorkerAgent.Sandbox;

namespace Cavra.Actors.WorkerAgent.Tests.Clouds;

public sealed class CloudCredentialParserTests : IDisposable
{
    private readonly Redactor _redactor = new(RedactionRules.BuiltIn);

    public void Dispose() => _redactor.Dispose();

    [Theory]
    [InlineData("AWS_SECRET_ACCESS_KEY=planted/value+1\nAWS_REGION=eu-west-1")]
    [InlineData("\uFEFF# the key\r\nexport AWS_SECRET_ACCESS_KEY='planted/value+1'\r\nexport\tAWS_REGION=\"eu-west-1\";\r\n")]
    [InlineData("AWS_SECRET_ACCESS_KEY=\"planted/value+1\" # since \"spring\"\nAWS_SESSION_TOKEN=\nAWS_PROFILE=prod\nAWS_REGION=eu-west-1 # Ireland")]
    [InlineData("AWS_SECRET_ACCESS_KEY=planted-old\nAWS_SECRET_ACCESS_KEY=planted/value+1\nAWS_REGION=eu-west-1\nAWS_DEFAULT_REGION=${AWS_REGION}")]
    [InlineData("; old\n[profile prod] # shop\naws_secret_access_key = planted/value+1 ; new\ns3 =\n  max_queue_size = 9\nregion = eu-west-1\n")]
    public void ReadVariables_InEachForm_ReturnsThem_AndMasksOnlyTheSecret(string text)
    {
        Read(text).ShouldBe(["AWS_SECRET_ACCESS_KEY=planted/value+1", "AWS_REGION=eu-west-1", "AWS_DEFAULT_REGION=eu-west-1"]);
        _redactor.MaskText("planted/value+1 in eu-west-1").ShouldBe("*** in eu-west-1");
    }

    [Fact]
    public void ReadVariables_OfAProfile_LeavesTheRegionToTheCloudIfThatSetsOne() =>
        Read("[default]\naws_access_key_id = planted\nregion = eu-west-1\noutput = json", "AWS_REGION")
            .ShouldBe(["AWS_ACCESS_KEY_ID=planted", "AWS_DEFAULT_OUTPUT=json"]);

    [Theory]
    [InlineData("PASSWORD=pa#ss$word", "pa#ss$word")]
    [InlineData("PASSWORD='a #b \\\" ${c}'", "a #b \\\" ${c}")]
    [InlineData("PASSWORD=\"a\\\"b\\\\c\\$d\"", "a\"b\\c$d")]
    [InlineData("PASSWORD=\"first\nsecond\"\n", "first\nsecond")]
    [InlineData("PASSWORD=planted==", "planted==")]
    public void ReadVariables_WithSpecialCharacters_KeepsThem(string text, string value) => Read(text).ShouldBe([$"PASSWORD={value}"]);

    [Theory]
    [InlineData("APP_ENV=production", false)]
    [InlineData("DEBUG=1", false)]
    [InlineData("SKIP_CREDENTIALS_VALIDATION=true", false)]
    [InlineData("BACKUP_BUCKET=shop-backups-2", false)]
    [InlineData("OS_AUTH_URL=https://id.example/v3", false)]
    [InlineData("COLOR=blue", false)]
    [InlineData("STRIPE=planted-value-2", true)]
    [InlineData("DB_PASSWORD=planted", true)]
    [InlineData("DATABASE_URL=postgres://shop:planted@db/shop", true)]
    [InlineData("SERVICE_ACCOUNT={planted}", true)]
    public void ReadVariables_MasksASecret_ButNotASetting(string line, bool isSecret)
    {
        Read($"KEY=planted-key\n{line}\n").ShouldContain(line);

        (isSecret ? _redactor.MaskText(line.Split('=')[1]) : _redactor.MaskText(line)).ShouldBe(isSecret ? "***" : line);
    }

    [Theory]
    [InlineData("plantedtoken", "line 1 ... NAME=VALUE")]
    [InlineData("plantedtoken=", "line 1 ... no variable")]
    [InlineData("plantedtoken==", "line 1 ... NAME=VALUE")]
    [InlineData("# a\nplanted-token=1", "line 2 ... name")]
    [InlineData("KEY='planted\nvalue'\nLD_PRELOAD=plantedtoken", "line 3 ... LD_PRELOAD")]
    [InlineData("[a]\nKEY=plantedtoken\n[b]\nKEY=plantedtoken2", "line 3 ... second profile")]
    [InlineData("[a]\nrole_arn = planted", "line 2 ... role_arn")]
    [InlineData("A=b\nKEY=\"planted", "line 2 ... quote")]
    [InlineData("KEY='planted'token", "line 1 ... quote")]
    [InlineData("KEY=$(cat planted)", "line 1 ... shell")]
    [InlineData("A=b\nPASSWORD=abc", "line 2 ... too short")]
    [InlineData("K\0E\0Y\0", "line 1 ... UTF-8")]
    public void ReadVariables_InAnotherForm_NamesTheLineAndTheCause_ButNoValue(string text, string expected)
    {
        var message = Should.Throw<FormatException>(() => Read(text)).Message;

        message.ShouldMention(expected);
        message.ShouldNotContain("planted");
    }

    [Fact]
    public void ReadToken_AfterAByteOrderMark_ReturnsAndMasksIt()
    {
        Encoding.UTF8.GetString(CloudCredentialParser.ReadToken(CreateFile("\uFEFFplanted \r\n"), _redactor).Span).ShouldBe("planted");

        _redactor.MaskText("planted").ShouldBe("***");
    }

    [Fact]
    public void MaskKeyFile_MasksItsSecretsButNotItsProject()
    {
        CloudCredentialParser.MaskKeyFile(CreateFile("""{"project_id":"shop-production","refresh_token":"planted-refresh"}"""), _redactor);

        _redactor.MaskText("shop-production planted-refresh").ShouldBe("shop-production ***");
    }

    private static CredentialFile CreateFile(string text) => new("key", Encoding.UTF8.GetBytes(text));

    /// <summary>A lease masks the whole file, and each of its lines.</summary>
    private List<string> Read(string text, params string[] cloudVariables)
    {
        var file = CreateFile(text);
        _redactor.RegisterSecret(file.Id, file.Content.Span);
        return CloudCredentialParser.ReadVariables(file, _redactor, cloudVariables)
            .ConvertAll(variable => $"{variable.Name}={Encoding.UTF8.GetString(variable.Value.Span)}");
    }
}
