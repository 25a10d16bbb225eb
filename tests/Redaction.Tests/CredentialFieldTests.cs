namespace Cavra.Actors.Redaction;

/// <summary>In a structured credential, the secret fields are masked. Any other credential is masked entirely.</summary>
public sealed class CredentialFieldTests
{
    private const string Kubeconfig = """
        apiVersion: v1
        kind: Config
        preferences: {}
        clusters:
        - cluster:
            server: https://k8s.internal:6443
            insecure-skip-tls-verify: true
          name: staging
        contexts:
        - context:
            cluster: staging
            namespace: shop
            user: deployer
          name: deployer@staging
        current-context: deployer@staging
        users:
        - name: deployer
          user:
            token: "first-Secret-1"
            exec:
              command: kubelogin
              args:
              - get-token
              - --oidc-client-secret=second-Secret-2
              env:
              - name: AWS_PROFILE
                value: prod
        """;

    private const string ServiceAccount = """
        {
          "type": "service_account",
          "project_id": "shop-prod",
          "private_key_id": "first-Secret-1",
          "private_key": "-----BEGIN PRIVATE KEY-----\nsecond-Secret-2\n-----END PRIVATE KEY-----\n",
          "client_email": "deployer@shop-prod.iam.gserviceaccount.com",
          "token_uri": "https://oauth2.googleapis.com/token"
        }
        """;

    [Theory]
    [InlineData(Kubeconfig, "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  namespace: shop\n  name: staging\n  env: prod\napiVersion: v1\n")]
    [InlineData(ServiceAccount, "{\n  \"type\": \"service_account\",\n  shop-prod deployer@shop-prod.iam.gserviceaccount.com")]
    [InlineData("[client]\r\nuser = deployer\r\npassword = first-Secret-1 # old\r\nother='second-Secret-2'\r\n", "[client]\nuser = deployer\n")]
    [InlineData("export PGHOST=db.internal\nDB_PASS=first-Secret-1\nDB_URL=postgres://app:second-Secret-2@db/x", "export PGHOST=db.internal")]
    [InlineData("region: eu-west-1\npasswords:\n  user: first-Secret-1\nkey: |\n  second-Secret-2\n", "region: eu-west-1")]
    public void MaskText_KnownFormat_MasksOnlySecretFields(string credential, string nonSecretText)
    {
        using var redactor = RedactorTestHelper.CreateRedactor(credential);

        redactor.MaskText(nonSecretText).ShouldBe(nonSecretText);
        redactor.MaskText("a first-Secret-1 b second-Secret-2 c").ShouldBe("a *** b *** c");
        redactor.MaskText(credential).ShouldNotContain("-Secret-");
        var encoded = Convert.ToBase64String(Encoding.UTF8.GetBytes(credential));
        redactor.MaskText(encoded).ShouldContain("***");
    }

    [Theory]
    [InlineData("first line\nname: second-line")]
    [InlineData("name: first-line\nhost: second-line")]
    [InlineData("bob:first-line\npassword: second-line")]
    [InlineData("-----BEGIN THING-----\nZmlyc3QgbGluZQ==\nkey=\n-----END THING-----")]
    [InlineData("TOKEN=\"first-line\nname=second-line\"")]
    [InlineData("{\"token\": \"first-line\",\n\"name\": \"second-line\"")]
    public void MaskText_UnknownFormat_MasksEveryLine(string credential)
    {
        using var redactor = RedactorTestHelper.CreateRedactor(credential);

        foreach (var line in credential.Split('\n'))
            redactor.MaskText($"< {line} >").ShouldStartWith("< ***");
    }

    [Theory]
    [InlineData("UNHEARD_OF=Tr0ub4dor", "Tr0ub4dor")]
    [InlineData("ALERT_URL=https://x.org/a1b2c3d4e5f6g7h8i9j0k1l2", "https://x.org/a1b2c3d4e5f6g7h8i9j0k1l2")]
    [InlineData("ROLE_ID=3f2a-77c1", "3f2a-77c1")]
    [InlineData("PIN=123", "PIN=123")]
    [InlineData("# was: Tr0ub4dor", "# was: Tr0ub4dor")]
    [InlineData("user: {word: Tr0ub4dor}", "{word: Tr0ub4dor}")]
    public void MaskText_PossiblySecretField_IsMasked(string line, string printed)
    {
        using var redactor = RedactorTestHelper.CreateRedactor($"TOKEN=first-Secret-1\n{line}");

        redactor.MaskText(printed).ShouldBe("***");
    }

    [Fact]
    public void MaskText_SingleLineJson_MasksWholeValueAndSecretFields()
    {
        const string Credential = """{"user":"deployer","token":"first-Secret-1"}""";
        using var redactor = RedactorTestHelper.CreateRedactor(Credential);

        redactor.MaskText($"{Credential} first-Secret-1 deployer").ShouldBe("*** *** deployer");
    }
}
