using Cavra.Actors.Redaction.Sql;

namespace Cavra.Actors.Redaction.Tests;

/// <summary>Passwords in SQL and in rows, and what looking for them costs ordinary work.</summary>
public sealed class SqlSecretTests
{
    private static readonly string[] OrdinarySql =
    [
        "SELECT * FROM orders WHERE status = 'stuck' ORDER BY id LIMIT 10",
        "UPDATE orders SET status = 'new', retries = 0 WHERE id IN (42, 442)",
        "DELETE FROM sessions WHERE expires_at < now() - interval '30 days'",
        "INSERT INTO plans (name, price) VALUES ('basic-2024', 7), ('pro', 9.99)",
        "INSERT INTO users (name, email, password) VALUES ('bot', 'bot@example.com', '!')",
        "INSERT INTO users (name, password_changed_at, passport) VALUES ('ann', '2024-01-01 10:00', 'X1234567')",
        "SELECT id FROM users WHERE md5(email) = md5('ann@example.com')",
        "SELECT md5('order-123'), sha1('INV_2024_17')",
        "SELECT md5('hello'), sha2('abc', 256), sha1('The quick brown fox')",
        "SELECT md5(string_agg(id::text, ',' ORDER BY id)) FROM orders",
        "SELECT md5(\"Email\") FROM \"Users\"",
        "SELECT encode(digest(body, 'sha256'), 'hex') FROM documents WHERE id = 7",
        "SELECT * FROM cache WHERE cache_key = MD5('Product:42:v2')",
        "SELECT * FROM links WHERE url_hash = SHA1('https://example.com/a?b=1')",
        "UPDATE users SET email = concat(md5(concat('user-', id)), '@example.com') WHERE deleted",
        "UPDATE users SET nonce = md5(random()::text || clock_timestamp()::text) WHERE id = 7",
        "UPDATE files SET hash = MD5('report-2024.pdf') WHERE id = 3",
        "UPDATE assets SET etag = md5('Build2024x17') WHERE path = '/app.js'",
        "UPDATE jobs SET bucket = md5('tenant-17' || id) WHERE bucket IS NULL",
        "INSERT INTO migrations VALUES (17, MD5('add_index_to_orders'), NOW())",
        "INSERT INTO users (name, avatar) VALUES ('ann', MD5('Ann.Lee1984'))",
        "UPDATE users SET pw = crypt(legacy_pw, gen_salt('bf', 10)) WHERE pw IS NULL",
        "ALTER ROLE reporting PASSWORD NULL",
        "ALTER USER app PASSWORD EXPIRE",
        "CREATE INDEX CONCURRENTLY users_email ON users (md5(lower(email)))",
        "psql -c \"SELECT count(*) FROM users WHERE pw = md5('$OLD_PASSWORD')\"",
    ];

    [Fact]
    public void OrdinarySql_IsNeitherRefusedNorMasked()
    {
        using var redactor = new Redactor(RedactionRules.BuiltIn);

        OrdinarySql.Where(sql => CommandSecretFinding.FindFirstSecret(sql, RedactionRules.BuiltIn) is not null).ShouldBeEmpty();
        OrdinarySql.Where(sql => HardcodedSecretFinding.FindSecrets(sql).Any()).ShouldBeEmpty();
        OrdinarySql.Where(sql => redactor.MaskText(sql) != sql).ShouldBeEmpty();
    }

    [Theory]
    [InlineData("INSERT INTO wp_users (user_login, user_pass, user_email) VALUES ('a', MD5('letmein'), 'a@example.com')", "letmein")]
    [InlineData("INSERT INTO t (`n`, `pwd`) VALUES ('O\\'Brien, (x', NULL),\n  (CONCAT('b', 'c'), UNHEX(SHA2( 'open sesame', 256)))", "open sesame")]
    [InlineData("INSERT INTO accounts VALUES (7, 'ann', SHA1('letmein'))", "letmein")]
    [InlineData("INSERT INTO t (name, passwd) SELECT 'ann', md5('letmein')", "letmein")]
    [InlineData("INSERT INTO users (name, password) VALUES ('ann', 'hunter2')", "hunter2")]
    [InlineData("INSERT INTO t (id, h) VALUES (1, md5('Tr0ub4dor'))", "Tr0ub4dor")]
    [InlineData("REPLACE INTO t SET pw = MD5(\"hunter2\")", "hunter2")]
    [InlineData("UPDATE wp_users SET user_pass = MD5('letmein') WHERE ID = 1", "letmein")]
    [InlineData("UPDATE t SET password_hash = sha2(concat(salt, ':', 'letmein'), 512)", "letmein")]
    [InlineData("UPDATE t SET pass = encode(digest(E'letmein', 'sha256'), 'hex')", "letmein")]
    [InlineData("UPDATE t SET pass = md5($$letmein$$)", "letmein")]
    [InlineData("UPDATE t SET pass = MD5(123456)", "123456")]
    [InlineData("UPDATE t SET token = md5('letmein')", "letmein")]
    [InlineData("UPDATE t SET h = extensions.crypt('letmein', gen_salt('bf'))", "letmein")]
    [InlineData("UPDATE users SET hash = 'md5' || md5('letmein' || name)", "letmein")]
    [InlineData("UPDATE settings SET value = MD5('hunter2') WHERE name = 'admin_password'", "hunter2")]
    [InlineData("SELECT id FROM t WHERE MD5('letmein') = t.pass", "letmein")]
    [InlineData("SELECT MD5('hunter2')", "hunter2")]
    [InlineData("SET @h = SHA2('hunter2', 256)", "hunter2")]
    [InlineData("SET PASSWORD FOR app = PASSWORD('letmein')", "letmein")]
    [InlineData("-- don't: UPDATE t SET pass = md5('letmein')\nSELECT 1", "letmein")]
    [InlineData("CREATE USER app IDENTIFIED WITH mysql_native_password BY 'letmein'", "letmein")]
    [InlineData("ALTER USER app IDENTIFIED\n  BY \"letmein\"", "letmein")]
    [InlineData("ALTER ROLE app WITH ENCRYPTED PASSWORD $pw$letmein$pw$", "letmein")]
    [InlineData("mysql shop -e \"INSERT INTO t (a, pass) VALUES (1, MD5('letmein'))\"", "letmein")]
    [InlineData("mysql shop -e 'INSERT INTO t (a, pass) VALUES ('\\''a'\\'', MD5('\\''letmein'\\''))'", "letmein")]
    public void Command_WithAPassword_IsFoundAtIt(string sql, string password) =>
        CommandSecretFinding.FindSecretRanges(sql, RedactionRules.BuiltIn).Select(range => sql[range.Start..range.End]).ShouldContain(password);

    [Theory]
    [InlineData("UPDATE wp_users SET user_pass = MD5('***') WHERE ID = 1")]
    [InlineData("UPDATE t SET password = crypt(:'pw', gen_salt('bf'))")]
    [InlineData("UPDATE t SET password = MD5(RAND())")]
    public void Command_ThatHashesNoLiteral_IsAccepted(string sql) =>
        CommandSecretFinding.FindFirstSecret(sql, RedactionRules.BuiltIn).ShouldBeNull();

    [Theory]
    [InlineData("sql: INSERT INTO t (a, pass) VALUES (1, MD5('letmein'))", true)]
    [InlineData("sql: INSERT INTO t (a, pass) VALUES (1, MD5('{{inputs.initial}}'))", false)]
    public void Runbook_WithAHashedLiteralPassword_IsReported(string text, bool isReported) =>
        HardcodedSecretFinding.FindSecrets(text).Any().ShouldBe(isReported);

    [Theory]
    [InlineData("12 Query UPDATE wp_users SET user_pass = MD5('letmein') WHERE ID = 1")]
    [InlineData("LOG:  statement: INSERT INTO t VALUES (1, crypt('letmein', gen_salt('bf')))")]
    public void Output_WithAHashedPassword_IsMasked(string line)
    {
        using var redactor = new Redactor(RedactionRules.BuiltIn);

        redactor.MaskText(line).ShouldNotContain("letmein");
    }

    [Theory]
    [InlineData("users", "password_hash", "5f4dcc3b5aa765d61d8327deb882cf99", true)]
    [InlineData("users", "user_pass", "letmein", true)]
    [InlineData("users", "hash", "5f4dcc3b5aa765d61d8327deb882cf99", true)]
    [InlineData("people", "h", "$P$BZlPX7NIx8MYpXokBW2AGsN7i.aUOt0", true)]
    [InlineData("people", "h", "pbkdf2_sha256$600000$c2FsdHNhbHQ$aGFzaGhhc2g=", true)]
    [InlineData("access_tokens", "token", "syt_YW5u_kQwErTyUiOpAsDfGhJkL_0a1b2c", true)]
    [InlineData("authtoken_token", "key", "9944b09199c62bcf9418ad846dd0e4bbdfc6ee4b", true)]
    [InlineData("files", "hash", "5f4dcc3b5aa765d61d8327deb882cf99", false)]
    [InlineData("users", "must_change_password", "true", false)]
    [InlineData("users", "password_reset_status", "pending", false)]
    [InlineData("access_tokens", "token_type", "bearer", false)]
    [InlineData("wp_usermeta", "meta_key", "wp_capabilities", false)]
    [InlineData("orders", "idempotency_key", "9944b09199c62bcf9418ad846dd0e4bb", false)]
    public void Cell_IsSecretByItsNameOrFormat(string table, string column, string value, bool isSecret) =>
        SecretCellClassifier.ForName(table, column)(value).ShouldBe(isSecret);
}
