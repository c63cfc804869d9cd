/// The tables of a collection's file, and how the file is known as ours.
enum CollectionSchema {
    /// "HFDO", for `file(1)` and for us.
    static let applicationID: Int64 = 0x4846_444F
    static let version: Int64 = 2

    /// Without these, each new document would read the editions of all others.
    static let indexes: String = """
        CREATE INDEX IF NOT EXISTS edition_name ON edition (name);
        CREATE INDEX IF NOT EXISTS edition_waste ON edition (id) WHERE is_waste;
        """

    static let tables = """
        CREATE TABLE counter (value INTEGER NOT NULL) STRICT;
        INSERT INTO counter VALUES (0);
        CREATE TABLE setting (name TEXT NOT NULL PRIMARY KEY, value TEXT NOT NULL) STRICT;
        INSERT INTO setting VALUES ('id', lower(hex(randomblob(16))));
        CREATE TABLE document (
            id INTEGER PRIMARY KEY,
            name TEXT NOT NULL UNIQUE,
            upload INTEGER NOT NULL UNIQUE,
            digest BLOB NOT NULL,
            bytes INTEGER NOT NULL,
            uploaded INTEGER NOT NULL,
            problem TEXT,
            indexed INTEGER,
            edition INTEGER,
            title TEXT,
            remark TEXT,
            parts INTEGER NOT NULL DEFAULT 0
        ) STRICT;
        CREATE UNIQUE INDEX document_edition ON document (edition);
        CREATE TABLE edition (
            id INTEGER PRIMARY KEY,
            upload INTEGER NOT NULL,
            name TEXT NOT NULL,
            model TEXT,
            is_waste INTEGER NOT NULL DEFAULT 0
        ) STRICT;
        CREATE TABLE part (
            id INTEGER PRIMARY KEY,
            edition INTEGER NOT NULL,
            heading TEXT NOT NULL,
            text TEXT NOT NULL,
            page INTEGER,
            line INTEGER
        ) STRICT;
        CREATE INDEX part_edition ON part (edition);
        CREATE TABLE vector (part INTEGER PRIMARY KEY, value BLOB NOT NULL) STRICT;
        CREATE VIRTUAL TABLE word USING fts5(
            heading, text, content='', tokenize='porter unicode61 remove_diacritics 2'
        );
        INSERT INTO word(word, rank) VALUES ('rank', 'bm25(2.0, 1.0)');
        """
}
