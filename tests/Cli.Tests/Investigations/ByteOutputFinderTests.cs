using Cavra.Actors.CommandAnalysis;

namespace Cavra.Actors.Cli.Tests.Investigations;

public sealed class ByteOutputFinderTests
{
    [Theory]
    [InlineData("tar czf - /etc", OutputForm.Binary)]
    [InlineData("sudo tar -C /srv -c shop 2>/dev/null", OutputForm.Binary)]
    [InlineData("pg_dump shop | gzip -9", OutputForm.Binary)]
    [InlineData("pg_dump -Fc shop", OutputForm.Binary)]
    [InlineData("aws s3 cp s3://a/b - --quiet", OutputForm.StoredObject)]
    [InlineData("gcloud storage cat gs://a/b", OutputForm.StoredObject)]
    [InlineData("tar czf /tmp/a.tgz -T -", OutputForm.Text)]
    [InlineData("tar xzf - -C /srv", OutputForm.Text)]
    [InlineData("gzip /var/log/a.log", OutputForm.Text)]
    [InlineData("gzip -dc a.gz", OutputForm.Text)]
    [InlineData("pg_dump shop | gzip >a.gz", OutputForm.Text)]
    [InlineData("aws s3 cp - s3://a/b", OutputForm.Text)]
    [InlineData("aws s3 cp s3://a/b - | jq .", OutputForm.Text)]
    public void Find_TellsBytesFromText(string command, OutputForm form) => ByteOutputFinder.Find(command).ShouldBe(form);
}
