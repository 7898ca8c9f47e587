/* A document: what a command has to say, as a tree without markup. write.h turns it into terminal lines, a page, JUnit
 * or Markdown. README.md has an example.
 *
 * Every text is copied, may be untrusted, and is escaped by the writers; NULL counts as "". No function here fails or
 * returns NULL: without memory, or beyond TC_DOC_NODES_MAX, the document is marked, and writing it fails. */
#ifndef TC_DOCUMENT_H
#define TC_DOCUMENT_H

#include "reports/buf.h"

#define TC_DOC_NODES_MAX   2000000u
#define TC_DOC_DEPTH_MAX   24u /* asserted: the depth follows from code, never from data */
#define TC_DOC_COLUMNS_MAX 64u /* of a table; with more, writing fails */

enum tc_format { TC_TERMINAL = 1, TC_PAGE = 2, TC_JUNIT = 4, TC_MARKDOWN = 8 };

enum tc_tone { TC_TONE_NONE, TC_TONE_GOOD, TC_TONE_BAD, TC_TONE_WARN, TC_TONE_INFO, TC_TONE_MUTE };

/* tc_doc_add makes the kinds that have a comment here; each of the others has a function of its own. */
enum tc_doc_kind {
    /* Parts of a line. */
    TC_DOC_TEXT,
    TC_DOC_SPAN,     /* words that only need a class, a tone or a width */
    TC_DOC_STRONG,   /* bold; on a terminal only if it has a tone */
    TC_DOC_EMPHASIS, /* italic */
    TC_DOC_SMALL,    /* an aside; in a cell of a page it has a line of its own */
    TC_DOC_CODE,     /* a name or an option */
    TC_DOC_TIME,     /* a date */
    TC_DOC_STATUS,
    TC_DOC_LINK,
    TC_DOC_DRAWING,
    TC_DOC_PART,

    /* Blocks. */
    TC_DOC_PARAGRAPH, /* one line on a terminal */
    TC_DOC_HEADING,   /* within a section */
    TC_DOC_GAP,       /* an empty line on a terminal */
    TC_DOC_GROUP,     /* blocks that share a class or an indent */
    TC_DOC_FOLD,      /* blocks that a reader unfolds; the text is its title, which a terminal leaves out */
    TC_DOC_FIGURE,    /* an image or a drawing, for pages only; the text is its title */
    TC_DOC_LIST,      /* of items; a terminal shows no bullets */
    TC_DOC_STEPS,     /* a list with numbers */
    TC_DOC_ITEM,      /* of either list */
    TC_DOC_COMMAND,   /* a command line; a page gives it a button that copies it */
    TC_DOC_LISTING,   /* text that keeps its line ends, or blocks: every format shows them as a terminal does */
    TC_DOC_FOOTER,    /* a child of the root, for pages only */
    TC_DOC_ROW,       /* of a table, without text */
    TC_DOC_CELL,      /* of a row, in the next column; an empty one in a column of numbers is a dash */
    TC_DOC_OUTPUT,    /* what a suite or a case has to say beside its outcome */
    TC_DOC_ROOT,
    TC_DOC_HEADLINE,
    TC_DOC_SECTION,
    TC_DOC_TITLE,
    TC_DOC_PAIRS,
    TC_DOC_PAIR,
    TC_DOC_TABLE,
    TC_DOC_COLUMN,
    TC_DOC_IMAGE,
    TC_DOC_SUITE,
    TC_DOC_CASE,

    /* Details of a node, which are not among its children. */
    TC_DOC_FIELD,
    TC_DOC_ATTRIBUTE,
    TC_DOC_PROPERTY,
    TC_DOC_ATTACHMENT,
    TC_DOC_STYLE,
    TC_DOC_SCRIPT,
    TC_DOC_KINDS
};

enum tc_case_outcome { TC_CASE_PASSED, TC_CASE_FAILED, TC_CASE_ERROR, TC_CASE_SKIPPED };

struct tc_doc_list {
    struct tc_doc *first, *last;
};

/* A node, owned by its document. The caller may set the members without an underscore; all begin as 0. A paragraph,
 * pair, list or the like that has no text is left out by every writer, so callers need not check for "". */
struct tc_doc {
    unsigned formats;  /* the bits of enum tc_format that show the node; 0: all */
    enum tc_tone tone; /* its colour */
    const char *class; /* page: CSS classes; static */
    unsigned indent;   /* terminal: columns that a block adds to the margin */
    unsigned width;    /* terminal: columns to which a part of a line is padded */
    unsigned cut;      /* terminal: bytes after which the node's own text ends with "…"; 0: no limit */
    unsigned headless; /* of a table: the formats that leave out the names of its columns */
    bool is_wide;      /* page: the only cell of a row covers all columns */
    bool is_open;      /* of a fold */
    bool has_contents; /* of the root: the page has a link to each section that has an id */

    bool _is_number, _is_named;
    enum tc_doc_kind _kind;
    enum tc_case_outcome _outcome;
    unsigned _depth;
    const char *_name;
    double _seconds;
    struct tc_buf _text;
    struct tc_document *_document;
    struct tc_doc *_title, *_column, *_next, *_older;
    struct tc_doc_list _children, _details;
};

/* The owner of the nodes. It must not be moved or copied after tc_doc_begin. */
struct tc_document {
    struct tc_doc _root;
    struct tc_doc _spare; /* stands in for every node that could not be made */
    struct tc_doc *_newest;
    size_t _count;
    bool _failed;
};

/* Initialises the document and returns its root. `title` is that of the page's window. */
struct tc_doc *tc_doc_begin(struct tc_document *document, const char *title);
void tc_doc_free(struct tc_document *document);

/* Appends a node with this text to `parent`, and returns it. Any node can be added to until the document is freed. */
struct tc_doc *tc_doc_add(struct tc_doc *parent, enum tc_doc_kind kind, const char *text);
struct tc_doc *tc_doc_addf(struct tc_doc *parent, enum tc_doc_kind kind, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* The same with a class, which is static. */
struct tc_doc *tc_doc_styled(struct tc_doc *parent, enum tc_doc_kind kind, const char *class, const char *text);
/* A place for words or blocks that only these formats show. It has no markup of its own. */
struct tc_doc *tc_doc_only(struct tc_doc *parent, unsigned formats);
/* The title of the root, a headline, a section, a fold or a figure, or the name of a pair, to add to it. */
struct tc_doc *tc_doc_title(struct tc_doc *node);

/* Append plain text to a node. */
void tc_doc_text(struct tc_doc *node, const char *text);
void tc_doc_format(struct tc_doc *node, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* The plain text at the end of a node, for tc_buf_count and the like. The document owns it. */
struct tc_buf *tc_doc_buf(struct tc_doc *node);

/* A verdict in its colour: "holds". */
struct tc_doc *tc_doc_status(struct tc_doc *parent, enum tc_tone tone, const char *word);
/* A link to a file, by its path from the page: whatever the path is, it names no scheme and no host. And a link to a
 * section of the page. Other formats show only the text. */
struct tc_doc *tc_doc_link(struct tc_doc *parent, const char *path, const char *text);
struct tc_doc *tc_doc_anchor(struct tc_doc *parent, const char *id, const char *text);

/* The verdict of a command, to which its reasons are added. Markdown shows "TITLE: STATUS", a terminal
 * "STATUS  DETAIL". Without a status it is only the title. */
struct tc_headline {
    enum tc_tone tone;
    const char *status; /* "violated" */
    const char *detail; /* "exit 1, after 9.3 s" */
    const char *title;  /* a sentence */
};
struct tc_doc *tc_doc_headline(struct tc_doc *parent, const struct tc_headline *headline);

/* `id` and `title` may be NULL. A terminal leaves out the title. The header of a page is what the root has before the
 * first section among its own children. */
struct tc_doc *tc_doc_section(struct tc_doc *parent, const char *id, const char *title);

/* Names with values. A terminal indents them by 2, and pads each name to `width` columns and a space. A pair's value
 * is what is added to it; blocks in it get lines of their own, aligned with the first. */
struct tc_doc *tc_doc_pairs(struct tc_doc *parent, unsigned width);
struct tc_doc *tc_doc_pair(struct tc_doc *pairs, const char *name, const char *value);

#define TC_DOC_FIT (~0u) /* the width of a column's widest cell; an empty column takes no room */

struct tc_column {
    const char *name;
    const char *terminal_name; /* NULL: the name */
    const char *label;         /* beside each cell on a narrow screen; NULL: the name */
    bool is_number;            /* aligned to the right */
    unsigned width;            /* terminal: at least this many columns, or TC_DOC_FIT; a space follows */
    unsigned gap;              /* terminal: further spaces before the column */
    unsigned formats;          /* that show the column; 0: all */
};

/* A terminal indents a table by 2. Columns are copied, and can be added until the first row is. A row may have fewer
 * cells than the table has columns. */
struct tc_doc *tc_doc_table(struct tc_doc *parent, const struct tc_column *columns, size_t count);
void tc_doc_column(struct tc_doc *table, const struct tc_column *column);
struct tc_doc *tc_doc_row(struct tc_doc *table);
struct tc_doc *tc_doc_cell(struct tc_doc *row, const char *text);
/* "12,003" and "412 ms"; TC_NEVER_NS leaves the cell empty. */
struct tc_doc *tc_doc_cell_count(struct tc_doc *row, uint64_t count);
struct tc_doc *tc_doc_cell_duration(struct tc_doc *row, uint64_t duration_ns);

/* ---- for pages only ---- */

/* The line at the top of a page. It has the program's name; add spans, links and a time. */
struct tc_doc *tc_doc_mast(struct tc_doc *root);
/* An SVG file as an image, in which no script runs. */
void tc_doc_image(struct tc_doc *parent, const char *description, const struct tc_buf *svg);
/* The buffer for the SVG or the controls of a diagram. This alone is NOT escaped: the code that draws does that. */
struct tc_buf *tc_doc_drawing(struct tc_doc *parent);
/* `name` is static: "id", "title", "aria-…" or "data-…". */
void tc_doc_attribute(struct tc_doc *node, const char *name, const char *value);
/* Add a style sheet or a script of turncoat's own to the node's document. The page allows no other script to run. */
void tc_doc_style(struct tc_doc *node, const char *css);
void tc_doc_script(struct tc_doc *node, const char *script);

/* ---- for JUnit only ---- */

/* `started` is a time in ISO 8601, or NULL. The writer counts the cases. */
struct tc_doc *tc_doc_suite(struct tc_doc *root, const char *name, double seconds, const char *started);
/* `name` is static. An empty value is left out. */
void tc_doc_property(struct tc_doc *suite, const char *name, const char *value);

struct tc_case {
    const char *name;
    const char *group; /* JUnit's classname; NULL: the name of the suite */
    const char *file;  /* may be NULL */
    double seconds;
};
/* A case passes unless tc_doc_outcome is called, once; `type` may be NULL. What is added to a case that did not pass is
 * its text, laid out as on a terminal. */
struct tc_doc *tc_doc_case(struct tc_doc *suite, const struct tc_case *test);
void tc_doc_outcome(struct tc_doc *test, enum tc_case_outcome outcome, const char *type, const char *message);
/* A file that CI shows with a suite or a case. */
void tc_doc_attach(struct tc_doc *node, const char *path);

#endif
