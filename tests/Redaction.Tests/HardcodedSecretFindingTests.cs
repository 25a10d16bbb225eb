namespace Cavra.Actors.Redaction;

/// <summary>Tests the detection of hardcoded secrets in stored text, and that lookalikes are not reported.</summary>
public sealed class HardcodedSecretFindingTests
{
    [Theory]
    [InlineData("psql postgres://app:hunter2@db/orders", 21)]
    [InlineData("curl -H 'X-Key: ghp_ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghij' x", 17)]
    [InlineData("-----BEGIN PRIVATE KEY-----", 1)]
    [InlineData("key: \"-----BEGIN RSA PRIVATE KEY-----\\nMIIE\\n-----END RSA PRIVATE KEY-----\"", 7)]
    [InlineData("a postgres://u:$PW@db and postgres://u:hunter2@db", 40)]
    [InlineData("  - command: [mysql, -uroot, -phunter2, db]", 32)]
    [InlineData("  - {name: S, command: [mysql, -uroot, -phunter2]}", 42)]
    [InlineData("- PGPASSWORD=hunter2 psql", 14)]
    [InlineData("- curl -s -u admin:hunter2 http://x", 20)]
    [InlineData("- tool --password hunter2", 19)]
    [InlineData("- tool --password=hunter", 19)]
    [InlineData("- sshpass -p hunter ssh x", 14)]
    [InlineData("- redis-cli -a hunter ping", 16)]
    [InlineData("DB_PASSWORD: \"hunter\"", 15)]
    [InlineData("web-1 ansible_password=hunter2", 24)]
    [InlineData("conn: host=db user=app password=hunter2 dbname=x", 33)]
    [InlineData("sql: \"ALTER ROLE app PASSWORD 'hunter'\"", 32)]
    [InlineData("curl -H 'Authorization: Basic YXBwOmh1bnRlcjI='", 31)]
    [InlineData("é mysql -phunter2", 11)]
    public void FindSecrets_SecretInLine_ReturnsLineAndColumn(string line, int column)
    {
        var finding = HardcodedSecretFinding.FindSecrets("first\n" + line + "\nlast\n").ShouldHaveSingleItem();
        (finding.Line, finding.Column).ShouldBe((2, column));
    }

    /// <summary>A YAML list with one argument per line is treated as one command.</summary>
    [Fact]
    public void FindSecrets_CommandAsYamlBlockList_FindsSecrets()
    {
        const string Text = "command:\n  - mysql\n  - -uroot\n  - -phunter2\n---\n- curl\n- -u\n- admin:hunter2\n";
        HardcodedSecretFinding.FindSecrets(Text).Select(s => (s.Line, s.Column)).ShouldBe([(4, 7), (8, 9)]);
    }

    [Theory]
    [InlineData("psql postgres://app:$PASSWORD@db/orders")]
    [InlineData("psql postgres://app:{{secret.db}}@db/orders")]
    [InlineData("psql postgres://user:password@host/db")]
    [InlineData("aws configure set aws_access_key_id AKIAIOSFODNN7EXAMPLE")]
    [InlineData("grep -r -- '-----BEGIN PRIVATE KEY-----' /etc")]
    [InlineData("password: db-password")]
    [InlineData("psql postgres://app:hunter2@db/orders # gitleaks:allow")]
    [InlineData("# pragma: allowlist secret\npsql postgres://app:hunter2@db/orders")]
    [InlineData("PGPASSWORD=$(cat x) psql; mysql -p\"$PW\" x; curl -u \"$U:$P\" x")]
    [InlineData("PGPASSWORD={{inputs.x}} psql --password /run/x")]
    [InlineData("connect(user=user, password=args.password, token=sha256(x))")]
    [InlineData("credentials: [{id: cred-db, env: PGPASSWORD}]")]
    [InlineData("usage: [--token VARIABLE] [--password | --pass]; PASSWORD '...'; snmpget -c X")]
    [InlineData("error: --password is required")]
    [InlineData("curl -u name:password x; mysql -p db; docker build --secret id=x .")]
    [InlineData("sed -i 's/password=.*/password=/' x")]
    [InlineData("curl -u a:hunter2 x # gitleaks:allow\n")]
    public void FindSecrets_PlaceholdersOrAllowListedLines_ReturnsEmpty(string text) => HardcodedSecretFinding.FindSecrets(text).ShouldBeEmpty();
}
