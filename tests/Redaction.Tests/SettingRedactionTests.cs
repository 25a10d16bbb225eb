namespace Cavra.Actors.Redaction;

/// <summary>Tests the masking of configuration files. In a template, § stands for a secret.</summary>
public sealed class SettingRedactionTests
{
    private const string Secret = "Zq7madeupvalue";

    private static readonly string[] Prefixes = ["", "# ", "+", "-", "> ", "    12\t", "12:", "/etc/my-app/a.conf:", "/etc/my-app/a.conf-12-"];

    [Theory]
    [InlineData("password      = §")]
    [InlineData("      DB_PASSWORD:             §\n      PROFILE:  prod")]
    [InlineData("- name: DB_PASSWORD\n  value: §\n- name: BUILD\n  value: a1b2c3d4e5f6g7")]
    [InlineData("[{\"name\":\"API_TOKEN\",\"value\":\"§\"},{\"name\":\"A\",\"value\":\"b\"}]")]
    [InlineData("  \"name\": \"DB_PASS\",\n  \"value\": \"§\"")]
    [InlineData("<name>db.password</name>\n<value>§</value>")]
    [InlineData("<add key=\"SmtpPassword\" value=\"§\" />")]
    [InlineData("<property name=\"connection.password\">§</property>")]
    [InlineData("<bindPassword>§</bindPassword>")]
    [InlineData("db_pw: |\n  §\n  §\nport: 1")]
    [InlineData("db_pw: |2- # rotated\n  §\nport: 1")]
    [InlineData("db_pw: >\n  §\n\n  §\nport: 1")]
    [InlineData("\"db_pw\": |\n  §\nport: 1")]
    [InlineData("<password>\n  §\n</password>")]
    [InlineData("<password>\n  <![CDATA[§]]></password>")]
    [InlineData("define( 'DB_PASSWORD', '§' );")]
    [InlineData("define('NONCE_SALT',       '§');")]
    [InlineData("gitlab_rails['db_password'] = \"§\"")]
    [InlineData("$cfg['Servers'][$i]['controlpass'] = '§';")]
    [InlineData("{default_pass, <<\"§\">>},")]
    [InlineData("  stats auth admin:§")]
    [InlineData("failed to read /srv/.env: line 2: unterminated quoted value §")]
    [InlineData("failed to read /srv/.env: line 2: unexpected character \"!\" in variable name §")]
    [InlineData("  user admin insecure-password § groups ops")]
    [InlineData("    auth_pass §")]
    [InlineData("bindpw §")]
    [InlineData("rootpw\t\t§")]
    [InlineData("skey = §")]
    [InlineData("OIDCClientSecret §")]
    [InlineData("OIDCCryptoPassphrase §")]
    [InlineData("AuthLDAPBindPassword \"§\"")]
    [InlineData("SetEnv DB_PASSWORD §")]
    [InlineData("10.0.0.1 10.0.0.2 : PSK \"§\"")]
    [InlineData("[smtp.example.com]:587 ann@example.com:§")]
    [InlineData("rocommunity § 10.0.0.0/8")]
    [InlineData("key \"rndc\" { algorithm hmac-sha256; secret \"§\"; };")]
    [InlineData(" neighbor 10.0.0.1 password §")]
    [InlineData("user app on ~* >§ +@all")]
    [InlineData("PresharedKey = §")]
    [InlineData("APP_KEY=§\nMAILGUN_KEY=§\nDB_PWD=§\nDB_PASSWORD_REPLICA=§")]
    [InlineData("Environment=\"STRIPE_KEY=§\" \"PORT=80\"")]
    [InlineData("SQLConnectInfo db@host app §")]
    [InlineData("ldap_default_authtok = §")]
    [InlineData("smtp.example.com ann:§")]
    public void Redact_SecretSetting_IsMaskedBehindAnyPrefix(string template)
    {
        foreach (var prefix in Prefixes)
            AssertMasks(prefix + template.Replace("\n", "\n" + prefix, StringComparison.Ordinal));
        AssertMasks((template + "\n").ReplaceLineEndings("\r\n"));
    }

    [Theory]
    [InlineData("/srv/app/.env:ANYTHING=§\n/srv/app/notes:ANYTHING=shown")]
    [InlineData("./.env.production:12:export A=§\n./.env.production-13-B=§\napp/prod.env-C=§")]
    [InlineData("/srv/tls/site.key:§\n/home/ann/.aws/config:[default]\n/etc/postfix/sasl_passwd:§")]
    [InlineData("diff -r a/.env b/.env\n1c1\n< A=§\n---\n> A=§\ndiff -r a/x b/x\n1c1\n< A=shown")]
    [InlineData("diff --git a/.env b/.env\nindex 1..2\n--- a/.env\n+++ b/.env\n@@ -4,2 +4,2 @@ Z=§\n A=§\n-B=§\n+B=§\ndone")]
    [InlineData(" - name: DB_PASSWORD\n-  value: §\n+  value: §")]
    public void Redact_OutputOfGrepOrDiff_MasksOnlyTheSecretLines(string template) => AssertMasks(template);

    [Theory]
    [InlineData("PasswordAuthentication no\nPermitRootLogin prohibit-password\nHostKey /etc/ssh/ssh_host_ed25519_key")]
    [InlineData("ssl_certificate_key /etc/ssl/private/site.key;\nproxy_pass http://app1:8080;\nfastcgi_pass php8fpm;")]
    [InlineData("private_key = /etc/ssl/site.key\nprivate_key: \"/etc/ssl/site.key\"\nuse_token = yes")]
    [InlineData("password_encryption = scram-sha-256\nPASS_MAX_DAYS\t99999\npasswd:         files systemd\nkey_buffer_size = 128M")]
    [InlineData("- name: DB_PASSWORD\n  valueFrom:\n    secretKeyRef:\n      key: password\n- name: A\n  value: b")]
    [InlineData("DB_PASSWORD:          <set to the key 'a' in secret 'db'>\nsecretName: shop-tls1")]
    [InlineData("secret/db-password created\nsecret \"shop2024\" deleted\ndb-password   Opaque   1   3d")]
    [InlineData("--- PASS: TestLogin2 (0.01s)\n# Password hashing\nFailed password for user1 from 10.0.0.1")]
    [InlineData("S3_KEY=backups/db2024.tar\ncache miss key=a1b2c3d4e5f6a7b8\nidempotency_key: a1b2c3d4e5f6a7b8")]
    [InlineData("/srv/.env:3\n/srv/.env: ASCII text\n/srv/.env.example:A=b\n/srv/.env-2024-01-01\n/root/.ssh/authorized_keys:ssh-rsa AAAA")]
    [InlineData("--- /srv/app.env\n+++ /srv/app.env\n@@ -1,1 +1,1 @@\n-PORT=1\n+PORT=2")]
    [InlineData("apikey=\"%(key)s\"\nOIDCPassRefreshToken [On|Off]\nAUTH <password> as usual")]
    [InlineData("user ann opened x->y\nLISTEN 0.0.0.0:587   users:((\"master\"\n[example.com] status:ok\npass: 1234")]
    [InlineData("my-secret   kubernetes.io/tls\napi-token   active\npasswd  1:4.13+dfsg1-1\nCredential cred-prod1")]
    [InlineData("<password>\n  The password of the user")]
    [InlineData("<secret>\n  <id>main</id>\n</secret>")]
    public void Redact_HarmlessSetting_StaysReadable(string text) => AssertMasks(text);

    [Theory]
    [InlineData("auth_pass §", "1111")]
    [InlineData("bindpw §", "sesame")]
    [InlineData("password=§", "%(x7Tq")]
    [InlineData("db_pw = § # note", "correct horse battery")]
    [InlineData("DB_PASSWORD=§", "a&b'c")]
    [InlineData("define('AUTH_KEY', '§');", "a \\' é;#\"")]
    public void Redact_UnusualValue_IsMaskedCompletely(string template, string secret) => AssertMasks(template, secret);

    [Theory]
    [InlineData("APP_KEY=§ next")]
    [InlineData("a['db_password'] = '§' next")]
    [InlineData("diff -r a/.env b/.env\n< A=§\n> A=§\nnext")]
    public void Redact_ValueLongerThanTheLookahead_IsMaskedCompletely(string template) =>
        AssertMasks(template, string.Concat(Enumerable.Repeat("a1key", 500)));

    [Theory]
    [InlineData("MAILGUN_KEY=§\n")]
    [InlineData("- name: DB_PASSWORD\n  value: §\n")]
    [InlineData("/srv/.env:A=§\n")]
    public void FlushOnIdle_AfterEveryByte_RevealsNothing(string template)
    {
        using var redactor = RedactorTestHelper.CreateRedactor();
        using var stream = redactor.OpenStream();
        var output = new List<byte>();
        foreach (var b in Encoding.UTF8.GetBytes(Fill(template, Secret)))
        {
            output.AddRange(stream.Append([b]));
            output.AddRange(stream.FlushOnIdle());
        }

        Encoding.UTF8.GetString([.. output]).ShouldBe(Fill(template, "***"));
    }

    [Theory]
    [InlineData("Password for user ann: ")]
    [InlineData("Enter passphrase for key '/root/.ssh/id_rsa': ")]
    [InlineData("Press any key to continue")]
    public void FlushOnIdle_Prompt_HoldsNothing(string prompt)
    {
        using var redactor = RedactorTestHelper.CreateRedactor();
        using var stream = redactor.OpenStream();
        var output = Encoding.UTF8.GetString(stream.Append(Encoding.UTF8.GetBytes(prompt))) + Encoding.UTF8.GetString(stream.FlushOnIdle());
        output.ShouldBe(prompt);
    }

    [Theory]
    [InlineData("tee f <<E\nauth_pass §\nE")]
    [InlineData("tee f <<E\n stats auth admin:§\nE")]
    [InlineData("tee f <<E\ndefine('DB_PASSWORD', '§');\nE")]
    public void Command_WithSetting_IsRefusedOnlyIfItWritesTheMaskBack(string template)
    {
        MaskFinder.FindMaskedLine(Fill(template, "***"), RedactionRules.BuiltIn).ShouldBe(2);
        CommandSecretFinding.FindFirstSecret(Fill(template, Secret), RedactionRules.BuiltIn).ShouldBeNull();
        HardcodedSecretFinding.FindSecrets(Fill(template, Secret)).ShouldBeEmpty();
    }

    [Theory]
    [InlineData("db_password_#=§")]
    [InlineData("db_password_#x=§")]
    [InlineData("cache_key#x=1")]
    [InlineData("token#x: 1")]
    public Task Name_WithLongNumber_IsJudged(string template) =>
        Task.Run(() => AssertMasks(template.Replace("#", new string('7', 80), StringComparison.Ordinal)), TestContext.Current.CancellationToken)
            .WaitAsync(TimeSpan.FromMinutes(1), TestContext.Current.CancellationToken);

    private static string Fill(string template, string value) => template.Replace("§", value, StringComparison.Ordinal);

    private static void AssertMasks(string template, string secret = Secret)
    {
        using var redactor = RedactorTestHelper.CreateRedactor();
        var text = Fill(template, secret);
        var expected = Fill(template, "***");
        redactor.MaskText(text).ShouldBe(expected);
        // The server masks a worker's output again.
        redactor.MaskText(expected).ShouldBe(expected);
        foreach (var size in (int[])[1, 2, 7, 33, 1000])
            RedactorTestHelper.RedactInChunks(redactor, text, RedactorTestHelper.GetSplitOffsets(size, text.Length)).ShouldBe(expected);
    }
}
