using Cavra.Actors.Cli.Wrap.Keys;

namespace Cavra.Actors.Cli.Tests.Wrap;

public sealed class KeyVariablesTests
{
    [Theory]
    [InlineData("AWS_ACCESS_KEY_ID AWS_SECRET_ACCESS_KEY AWS_SESSION_TOKEN AWS_WEB_IDENTITY_TOKEN_FILE AWS_CONTAINER_CREDENTIALS_FULL_URI", true)]
    [InlineData("GOOGLE_APPLICATION_CREDENTIALS CLOUDSDK_AUTH_ACCESS_TOKEN ARM_CLIENT_SECRET HCLOUD_TOKEN MC_HOST_store OWN_LOGIN", true)]
    [InlineData("PGPASSWORD MYSQL_PWD SHOP_DB_PASSWORD POSTGRES_PASSWORD TF_VAR_db_password", true)]
    [InlineData("ANTHROPIC_API_KEY AZURE_OPENAI_API_KEY GOOGLE_API_KEY AWS_BEARER_TOKEN_BEDROCK CAVRA_TOKEN", false)]
    [InlineData("AWS_REGION AWS_PROFILE AWS_KMS_KEY_ID S3_KEY PGHOST PWD OLDPWD", false)]
    public void Variable_IsRemoved_IfItsNameIsThatOfAKey(string names, bool isRemoved)
    {
        var keys = new KeyVariables(names.Split(' ').Select(name => KeyValuePair.Create(name, "invented")), ["OWN_LOGIN"], []);

        keys.Replacements.Keys.ShouldBe(isRemoved ? names.Split(' ') : [], ignoreOrder: true);
        keys.Replacements.Values.ShouldAllBe(value => value == null);
    }

    [Theory]
    [InlineData("postgres://app:p@ss/w@db:5432/shop", "postgres://app@db:5432/shop")]
    [InlineData("mysql+pymysql://app:pw@db/shop?ssl=true", "mysql+pymysql://app@db/shop?ssl=true")]
    [InlineData("jdbc:postgresql://db:5432/shop?password=pw&user=a@b", "jdbc:postgresql://db:5432/shop?user=a@b")]
    [InlineData("postgres://db/shop?password=pw", "postgres://db/shop")]
    [InlineData("host=db password='p w' dbname=shop", "host=db dbname=shop")]
    [InlineData("Server=db;Password=pw;Database=shop", "Server=db;Database=shop")]
    public void ConnectionString_KeepsOnlyItsAddress(string value, string expected) =>
        new KeyVariables([new("SHOP", value)], [], []).Replacements["SHOP"].ShouldBe(expected);
}
