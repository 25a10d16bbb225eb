namespace Cavra.Actors.Redaction;

/// <summary>Tests the detection of literal secrets in commands that users type.</summary>
public sealed class CommandSecretFindingTests
{
    [Theory]
    [InlineData("PGPASSWORD=Case-123-pw ls /tmp")]
    [InlineData("PGPASSWORD=SECRET psql")]
    [InlineData("PGPASSWORD=changeme psql")]
    [InlineData("PGPASSWORD='pa$$word' psql")]
    [InlineData("PGPASSWORD='no way jose' psql")]
    [InlineData("PGPASSWORD=$'a\\tb' psql")]
    [InlineData("PGPASSWORD=';abc' psql")]
    [InlineData("export API_TOKEN=abcdef; deploy")]
    [InlineData("AWS_SECRET_ACCESS_KEY=/JalrXUtnFEMI/K7MDENG aws s3 ls")]
    [InlineData("mysql -uroot -phunter2 -e 'select 1'")]
    [InlineData("sudo mysqldump --password=hunter shop")]
    [InlineData("ssh -p 22 db-1 mysql -p123456")]
    [InlineData("find /backup -name '*.sql' -exec mysql -phunter2 {} +")]
    [InlineData("curl -u admin:hunter2 https://x")]
    [InlineData("curl -H 'Authorization: Bearer abc123' https://x")]
    [InlineData("curl -H 'X-Auth-Token: abcdef' https://x")]
    [InlineData("curl -d '{\"user\":\"a\",\"password\":\"hunter\"}' https://x")]
    [InlineData("psql postgres://app:hunter2@db/orders")]
    [InlineData("psql -c \"ALTER ROLE app PASSWORD 'hunter'\"")]
    [InlineData("redis-cli -a hunter ping")]
    [InlineData("redis-cli config set requirepass hunter2")]
    [InlineData("sshpass -p hunter ssh web-1")]
    [InlineData("echo 'db:5432:shop:app:hunter2' >> ~/.pgpass")]
    [InlineData("echo 'machine x.org login bob password hunter2' > ~/.netrc")]
    [InlineData("echo 'bob:hunter2' | chpasswd")]
    [InlineData("echo hunter2 | sudo -S id")]
    [InlineData("echo hunter2 | docker login -u bob --password-stdin")]
    [InlineData("sed -i 's/password=.*/password=hunter/' app.conf")]
    [InlineData("grep 'password=' app.conf; PGPASSWORD=hunter psql")]
    [InlineData("PGPASSWORD=$A;TOKEN=hunter")]
    [InlineData("sh -c 'grep x f; PGPASSWORD=hunter psql'")]
    [InlineData("grep ghp_0123456789abcdefghijklmnopqrstuvwxyz app.log")]
    [InlineData("cat > app.conf <<EOF\npassword = hunter\nEOF")]
    public void FindFirstSecret_LiteralSecret_ReturnsFinding(string command) =>
        CommandSecretFinding.FindFirstSecret(command, RedactionRules.BuiltIn).ShouldNotBeNull();

    [Theory]
    [InlineData("mkdir -p /srv/a && ssh -p 22 web-1 uptime")]
    [InlineData("PGPASSWORD=\"$X\" psql; PGPASSWORD=${X} psql; PGPASSWORD=$(cat ~/pw) psql; PGPASSWORD=`cat pw` psql; PGPASSWORD=$1 psql")]
    [InlineData("sh -c 'PGPASSWORD=$X psql'")]
    [InlineData("PGPASSWORD= psql")]
    [InlineData("mysql -uroot -p shop; mysql -P3306 -p\"$PW\" shop")]
    [InlineData("grep password= app.conf")]
    [InlineData("grep -r 'password=' /etc | wc -l")]
    [InlineData("grep -c \"token:\" app.log")]
    [InlineData("grep -i secret: values.yaml")]
    [InlineData("grep -E 'password=|token=' app.log")]
    [InlineData("grep -o 'token=[^ ]*' app.log")]
    [InlineData("journalctl -u app | grep token=expired")]
    [InlineData("grep 'Failed password ' auth.log")]
    [InlineData("grep requirepass redis.conf")]
    [InlineData("redis-cli config get requirepass masterauth")]
    [InlineData("redis-cli config get requirepass\nuptime")]
    [InlineData("sed 's/password=.*/password=***/' app.conf")]
    [InlineData("sed -n '/password=/p' app.conf")]
    [InlineData("awk '/password:/ {print $1}' app.yaml")]
    [InlineData("jq '{token: .token}' answer.json")]
    [InlineData("grep -r -- '-----BEGIN PRIVATE KEY-----' /etc")]
    [InlineData("curl -H \"Authorization: Bearer $TOKEN\" -H \"Cookie: sid=$SID\" -u \"$U:$P\" https://x")]
    [InlineData("psql postgres://app:$PW@db/orders")]
    [InlineData("find /var/lib/mysql -name '*.ibd' -print")]
    [InlineData("sudo -u mysql mkdir -pv /var/lib/mysql/tmp")]
    [InlineData("ssh mysql -p2222 uptime")]
    [InlineData("mount -t cifs //s/x /mnt -o credentials=/etc/smb.cred")]
    [InlineData("docker run -v /etc/passwd:/etc/passwd:ro -p 8080:80 --secret db app")]
    [InlineData("kubectl patch sa default -p '{\"automountServiceAccountToken\":false}'")]
    [InlineData("kubectl get secret db -o jsonpath='{.data.password}'")]
    [InlineData("aws secretsmanager describe-secret --secret-id arn:aws:secretsmanager:eu-west-1:123456789012:secret:shop-AbCdEf")]
    [InlineData("npm_config_loglevel_of_install=verbose npm ci")]
    [InlineData("echo \"$PW\" | sudo -S id; echo \"bob:$PW\" | chpasswd; cat pw | docker login --password-stdin")]
    [InlineData("curl 'https://x/?page_token=abc123' # gitleaks:allow")]
    public void FindFirstSecret_HarmlessCommand_ReturnsNull(string command) =>
        CommandSecretFinding.FindFirstSecret(command, RedactionRules.BuiltIn).ShouldBeNull();

    [Fact]
    public void FindFirstSecret_MultiLineCommand_ReturnsLineAndColumn() =>
        CommandSecretFinding.FindFirstSecret("uptime\necho é; mysql -phunter2", RedactionRules.BuiltIn).ShouldBe(new CommandSecretFinding(2, 17, "argument"));

    [Fact]
    public void FindFirstSecret_CustomPattern_ReturnsItsRule() =>
        CommandSecretFinding.FindFirstSecret("deploy acme-12345678", RedactionRules.Parse(@"acme: acme-\d{8}"))!.Rule.ShouldBe("acme");
}
